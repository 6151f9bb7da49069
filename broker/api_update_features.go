package broker

// UpdateFeatures (key 57), versions 0 to 2: finalize levels of features, all of them or none. The request
// is forwarded to the active coordinator. This broker then waits until its own image has the levels.
// Clients learn of them from ApiVersions, with their next connection.
//
// Every feature except transaction.version supports only one level here, and any other level is rejected.
//
// All versions use the flexible encoding. Version 1 adds downgrade types and validate-only requests, and 2 removes
// the per-feature results.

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
