package broker

// UnregisterBroker (key 64), version 0: the cluster forgets a broker. The request is passed on to the
// active coordinator. This broker then waits until its own image shows it, unless it is the one that
// is about to end.
//
// Left out: nothing.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func (b *Broker) unregisterBroker(ctx context.Context, req *kmsg.UnregisterBrokerRequest) kmsg.Response {
	resp, _ := carryOut[*kmsg.UnregisterBrokerResponse](ctx, b, req, req)
	if resp.ErrorCode == 0 && req.BrokerID != b.cfg.ID {
		b.awaitImage(ctx, func(im *metadata.Image) bool {
			_, known := im.Broker(req.BrokerID)
			return !known
		})
	}
	return resp
}
