package story

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// Topic is the topic to which the examples produce their orders.
const Topic = "orders"

// NewClient returns a Kafka client for a cluster. It is an ordinary client, except that two
// delays are shortened so that they do not hide how fast a failover is. By default
// kgo waits up to 5 s between metadata refreshes and 250 ms between retries.
func NewClient(c *brokersim.Cluster, opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(ClientOptions(c, opts...)...)
}

// ClientOptions returns the options of NewClient, followed by opts.
func ClientOptions(c *brokersim.Cluster, opts ...kgo.Opt) []kgo.Opt {
	pause := 20 * time.Millisecond
	return append([]kgo.Opt{
		kgo.SeedBrokers(c.Addrs()...),
		kgo.Dialer(c.Dial),
		kgo.MetadataMinAge(pause),
		kgo.RetryBackoffFn(func(int) time.Duration { return pause }),
		kgo.UnknownTopicRetries(500), // 10 s at that pace
	}, opts...)
}

// A Producer places orders. The key of each record is the order's id, so the id's
// hash chooses the partition.
type Producer struct {
	client *kgo.Client
	name   string // the client id
	viewer trace.Tap
	ledger *Ledger
	wg     sync.WaitGroup

	// OnRecovery is called with an order's partition when the order's ack ends a failover.
	OnRecovery func(partition int32)
}

// NewProducer returns a producer whose orders ask for acks=all, unless opts say otherwise.
// The caller must Close it.
func NewProducer(c *brokersim.Cluster, ledger *Ledger, opts ...kgo.Opt) (*Producer, error) {
	client, err := NewClient(c, append([]kgo.Opt{
		kgo.ClientID("shop"),
		kgo.DefaultProduceTopic(Topic),
		kgo.ProducerLinger(0),
		kgo.RequiredAcks(kgo.AllISRAcks()),
	}, opts...)...)
	if err != nil {
		return nil, err
	}
	ledger.showIn(c)
	return &Producer{client: client, name: client.OptValue(kgo.ClientID).(string), viewer: tapOf(c), ledger: ledger}, nil
}

// Place places n orders, one every pause, without waiting for their acks.
func (p *Producer) Place(ctx context.Context, n int, pause time.Duration) error {
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	for range n {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		p.placeOne(ctx)
	}
	return nil
}

// PlaceAll places n orders, one every two milliseconds, and waits until each is acknowledged or has failed.
func (p *Producer) PlaceAll(ctx context.Context, n int) error {
	err := p.Place(ctx, n, 2*time.Millisecond)
	p.Settle()
	return err
}

func (p *Producer) placeOne(ctx context.Context) {
	id := p.ledger.Next()
	p.wg.Add(1)
	record := &kgo.Record{Key: []byte(id), Value: []byte("one of everything, please")}
	p.report(trace.Sent, id)
	p.client.Produce(ctx, record, func(r *kgo.Record, err error) {
		defer p.wg.Done()
		if err != nil {
			p.ledger.Refused(id, err)
			p.report(trace.GaveUp, id)
			return
		}
		recovered := p.ledger.Acked(id, r.Partition)
		p.report(trace.Acked, id)
		if recovered && p.OnRecovery != nil {
			p.OnRecovery(r.Partition)
		}
	})
}

func (p *Producer) report(kind trace.Kind, id string) {
	p.viewer.Add(trace.Entry{Kind: kind, Client: p.name, Text: id})
}

// Settle waits until every order has been acknowledged or has failed.
func (p *Producer) Settle() { p.wg.Wait() }

// Close waits for the outstanding orders and closes the client.
func (p *Producer) Close() {
	p.Settle()
	p.client.Close()
}
