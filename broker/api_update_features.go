package broker

// UpdateFeatures (key 57), versions 0 to 2: finalize levels of features, all of them or none. The request
// is passed on to the active coordinator. This broker then waits until its own image has the levels.
// Clients learn of them from ApiVersions, with their next connection.
//
// Left out: every feature but transaction.version has one level here, and any other is refused.
//
// Versions: all are flexible; 1 types of downgrades, and validation alone; 2 no result for each feature.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func (b *Broker) updateFeatures(ctx context.Context, req *kmsg.UpdateFeaturesRequest) kmsg.Response {
	resp, _ := forwardAdmin[*kmsg.UpdateFeaturesResponse](ctx, b, req, req)
	if resp.ErrorCode != 0 || req.ValidateOnly {
		return resp
	}
	b.awaitImage(ctx, func(im *metadata.Image) bool {
		for _, u := range req.FeatureUpdates {
			if im.FeatureLevel(u.Feature) != u.MaxVersionLevel {
				return false
			}
		}
		return true
	})
	return resp
}
