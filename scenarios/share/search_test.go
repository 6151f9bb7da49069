package share

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// Workers that accept a job after they have done it lose none, whatever fails. Each run also checks Q1 to Q7.
func TestFaultSearch(t *testing.T) {
	testmain.OnlyFullRun(t)
	clustertest.NeedVirtualClients(t)
	brokertest.Explore(t, func(r *brokertest.Run) {
		c := r.Start(brokersim.Topic("jobs", 2, 3, "min.insync.replicas=2"), brokersim.BrokerConfig(
			"offsets.topic.num.partitions=2", "share.coordinator.state.topic.num.partitions=2", "group.share.delivery.count.limit=10", "min.insync.replicas=2",
		))
		var done, acked sync.Map
		for _, name := range []string{"ann", "bob"} {
			r.Go(name, func(ctx context.Context, p *brokertest.Program) error {
				cl, err := kgo.NewClient(franz.Reach(p, kgo.WithContext(ctx), kgo.ShareGroup(group), kgo.ConsumeTopics("jobs"))...)
				if err != nil {
					return err
				}
				defer cl.Close()
				for ctx.Err() == nil {
					for _, job := range cl.PollFetches(ctx).Records() {
						if err := p.Do("job", func() { done.Store(string(job.Value), true) }); err != nil {
							return err
						}
						job.Ack(kgo.AckAccept)
					}
				}
				return ctx.Err()
			})
		}
		c.Must(brokersim.All(brokersim.ShareStartOffset(group, "jobs", 0, 0), brokersim.ShareStartOffset(group, "jobs", 1, 0)))
		<-r.Go("shop", func(ctx context.Context, p *brokertest.Program) error {
			cl, err := kgo.NewClient(franz.Reach(p, kgo.WithContext(ctx), kgo.DefaultProduceTopic("jobs"))...)
			if err != nil {
				return err
			}
			defer cl.Close()
			for _, job := range clustertest.Values("job", 20) {
				time.Sleep(300 * time.Millisecond)
				if err := cl.ProduceSync(ctx, kgo.KeyStringRecord(job, job)).FirstErr(); err != nil {
					return err
				}
				acked.Store(job, true)
			}
			return nil
		})
		r.Calm()
		c.Must(c.CaughtUp(group))
		for job := range acked.Range {
			if _, ok := done.Load(job); !ok {
				r.Fatalf("%s was not done", job)
			}
		}
	}, brokertest.Runs(40))
}
