package toolbar

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// A consumer is a member of the group. It commits each record after it has processed it.
type consumer struct {
	worker
	viewer trace.Tap
	link   *brokersim.Link
}

func (t *Clients) addConsumer() error {
	if len(t.consumers) == maxConsumers {
		return fmt.Errorf("the group already has %d consumers; kill one first", maxConsumers)
	}
	c := &consumer{viewer: t.viewer}
	err := t.connect(&c.worker, fmt.Sprintf("%s-%d", group, t.started+1), c.work,
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.Balancers(kgo.RangeBalancer()),
		kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(300*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
	)
	if err != nil {
		return err
	}
	c.link = t.c.Client(c.name)
	t.started, t.consumers = t.started+1, append(t.consumers, c)
	t.report(c.name+" joins group "+group, "The group rebalances, so that each partition belongs to one member.")
	return nil
}

func (t *Clients) killConsumer() error {
	if len(t.consumers) == 0 {
		return errors.New("there is no consumer to kill; add one first")
	}
	t.consumers[0].kill()
	t.consumers = t.consumers[1:]
	t.report("", "")
	return nil
}

func (c *consumer) work(ctx context.Context) {
	for ctx.Err() == nil {
		c.client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			c.viewer.Add(trace.Entry{Kind: trace.Processed, Client: c.name, Topic: r.Topic, Partition: r.Partition, First: r.Offset})
		})
		_ = c.client.CommitUncommittedOffsets(ctx) // if it fails, the records are committed or processed again later
		c.client.AllowRebalance()
	}
}

// kill ends the consumer without letting it leave its group.
func (c *consumer) kill() {
	c.link.Kill()
	c.stop()
}
