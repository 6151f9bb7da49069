package story

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/trace"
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

// A Shop places orders. The key of each record is the order's id, so the id's
// hash chooses the partition.
type Shop struct {
	client *kgo.Client
	name   string // the client id
	viewer trace.Tap
	ledger *Ledger
	wg     sync.WaitGroup

	// OnRecovery is called with an order's partition when the order's ack ends a failover.
	OnRecovery func(partition int32)
}

// NewShop opens a shop whose orders ask for acks=all, unless opts say otherwise.
// The caller must Close it.
func NewShop(c *brokersim.Cluster, ledger *Ledger, opts ...kgo.Opt) (*Shop, error) {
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
	return &Shop{client: client, name: client.OptValue(kgo.ClientID).(string), viewer: tapOf(c), ledger: ledger}, nil
}

// Place places n orders, one every pause, without waiting for their acks.
func (s *Shop) Place(ctx context.Context, n int, pause time.Duration) error {
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	for range n {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		s.placeOne(ctx)
	}
	return nil
}

// PlaceAll places n orders, one every two milliseconds, and waits until each is acknowledged or has failed.
func (s *Shop) PlaceAll(ctx context.Context, n int) error {
	err := s.Place(ctx, n, 2*time.Millisecond)
	s.Settle()
	return err
}

func (s *Shop) placeOne(ctx context.Context) {
	id := s.ledger.Next()
	s.wg.Add(1)
	record := &kgo.Record{Key: []byte(id), Value: []byte("one of everything, please")}
	s.report(trace.Sent, id)
	s.client.Produce(ctx, record, func(r *kgo.Record, err error) {
		defer s.wg.Done()
		if err != nil {
			s.ledger.Refused(id, err)
			s.report(trace.GaveUp, id)
			return
		}
		recovered := s.ledger.Acked(id, r.Partition)
		s.report(trace.Acked, id)
		if recovered && s.OnRecovery != nil {
			s.OnRecovery(r.Partition)
		}
	})
}

func (s *Shop) report(kind trace.Kind, id string) {
	s.viewer.Add(trace.Entry{Kind: kind, Client: s.name, Text: id})
}

// Settle waits until every order has been acknowledged or has failed.
func (s *Shop) Settle() { s.wg.Wait() }

// Close waits for the outstanding orders and closes the client.
func (s *Shop) Close() {
	s.Settle()
	s.client.Close()
}
