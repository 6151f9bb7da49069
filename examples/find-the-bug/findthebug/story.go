package findthebug

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// orderCount is how many orders the story produces.
const orderCount = 10

// Story tests a service. It has no fault and no assertion: the run fails if an order was never processed.
func Story(r *brokertest.Run, service Service, opts ...brokersim.Option) {
	c := r.Start(append(opts, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))...)
	r.Go("billing", func(ctx context.Context, p *brokertest.Program) error {
		return service(ctx, franz.Reach(p), func(order *kgo.Record) error {
			return p.Processed("billing", order.Topic, order.Partition, order.Offset)
		})
	})
	shop := franz.Client(r, c, kgo.ClientID("shop"))
	for i := range orderCount {
		franz.Write(r, shop, "orders", fmt.Sprint("order ", i))
		time.Sleep(10 * time.Millisecond)
	}
	c.Must(c.CaughtUp("billing"))
	r.Calm()
}
