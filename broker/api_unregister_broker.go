package broker

// UnregisterBroker (key 64), version 0: removes a broker's registration. The request is forwarded to the active
// coordinator. This broker then waits until its own image shows the removal, unless it is itself the unregistered
// broker, which is about to stop.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func (b *Broker) unregisterBroker(ctx context.Context, req *kmsg.UnregisterBrokerRequest) kmsg.Response {
	resp, _ := forwardAdmin[*kmsg.UnregisterBrokerResponse](ctx, b, req, req)
	if resp.ErrorCode == 0 && req.BrokerID != b.cfg.ID {
		b.awaitImage(ctx, func(im *metadata.Image) bool {
			_, known := im.Broker(req.BrokerID)
			return !known
		})
	}
	return resp
}
