package admin

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// propagationTimeout limits the wait for the brokers' metadata.
const propagationTimeout = time.Second

// awaitPartitionCount waits briefly until every reachable broker reports that many partitions of a topic, or 0 for one that
// is deleted. A cluster responds before all brokers know of a change, and the next subcommand may ask any of them.
func (c *call) awaitPartitionCount(topic string, count int32) {
	ctx, cancel := context.WithTimeout(c.ctx, propagationTimeout)
	defer cancel()
	isBehind := func(broker int32) bool {
		req := kmsg.NewPtrMetadataRequest() // it creates no topic
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
		resp, err := req.RequestWith(ctx, c.client.Broker(int(broker)))
		return err == nil && len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) != int(count)
	}
	for _, broker := range c.meta.Brokers.NodeIDs() {
		for ctx.Err() == nil && isBehind(broker) {
			clock.Sleep(ctx, retryDelay/5)
		}
	}
}
