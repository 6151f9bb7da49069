package exactlyonce

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/internal/story"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/kafka/kgohook"
)

// A pricer is the program: after start, it alternates between write and commit. The example makes these
// calls itself, so that it can inject a fault between two of them.
type pricer struct {
	cluster       *brokersim.Cluster
	transactional bool
	reports       *history.Producer
	committed     int64 // the offset of its newest commit that was acknowledged

	// The following state is lost when the program's process is killed.
	link    *brokersim.Link
	client  *kgo.Client
	session *kgo.GroupTransactSession // with transactions only
	tx      *history.Transaction      // likewise
	order   *kgo.Record               // the order that is being processed
}

// start starts a process of the program, which continues from the group's committed offset.
func (p *pricer) start(ctx context.Context) (err error) {
	p.link = p.cluster.Client(id)
	opts := story.ClientOptions(p.cluster,
		kgo.Dialer(p.link.Dial),
		kgo.ConsumerGroup(group),
		kgo.InstanceID(id), // static membership replaces the previous process without waiting for its session timeout
		kgo.ConsumeTopics(story.Topic),
		kgo.FetchMaxWait(100*time.Millisecond),
		kgo.DisableAutoCommit(),
		kgo.ProducerLinger(0),
	)
	if !p.transactional {
		p.client, err = kgo.NewClient(opts...)
		return err
	}
	p.session, err = kgo.NewGroupTransactSession(append(opts,
		kgo.TransactionalID(id), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgohook.AwaitPartitions())...)
	if err != nil {
		return err
	}
	p.client = p.session.Client()
	_, _, err = p.client.ProducerID(ctx) // fences the previous process, and aborts its open transaction
	return err
}

// write reads the next order and writes its price, which it returns when it is acknowledged.
func (p *pricer) write(ctx context.Context) (*kgo.Record, error) {
	for p.order = nil; p.order == nil; {
		fetches := p.client.PollRecords(ctx, 1)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		fetches.EachRecord(func(r *kgo.Record) { p.order = r })
	}
	sending := p.reports.Sending
	if p.transactional {
		if err := p.session.Begin(); err != nil {
			return nil, err
		}
		p.tx = p.reports.Begin()
		p.tx.Consumed(group, p.order.Topic, p.order.Partition, p.order.Offset)
		sending = p.tx.Sending
	}
	price := &kgo.Record{Topic: priced, Key: p.order.Key, Value: fmt.Appendf(nil, "%d cents", 10*len(p.order.Value))}
	sent := sending(priced, string(price.Key))
	if err := p.client.ProduceSync(ctx, price).FirstErr(); err != nil {
		return nil, err
	}
	sent.Acked(price.Partition, price.Offset)
	return price, nil
}

// commit commits the offset of the current order. A transactional session may abort instead, and then
// reads the order again.
func (p *pricer) commit(ctx context.Context) error {
	if p.transactional {
		p.tx.Committing()
		if committed, err := p.session.End(ctx, kgo.TryCommit); !committed {
			return err
		}
		p.tx.Committed()
	} else if err := p.client.CommitRecords(ctx, p.order); err != nil {
		return err
	}
	p.committed = p.order.Offset + 1
	return nil
}

// kill ends the process abruptly: it neither commits nor leaves its group.
func (p *pricer) kill() {
	if p.client != nil {
		p.link.Kill()
		p.client.Close()
		p.client = nil
	}
}
