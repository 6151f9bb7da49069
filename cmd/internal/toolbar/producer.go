package toolbar

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// pause is the time between two orders. It is long enough to watch each of them travel.
const pause = 1200 * time.Millisecond

// A producer places orders, in each partition in turn. Its acks are fixed.
type producer struct {
	worker
	viewer  trace.Tap
	writing atomic.Bool
	placed  int // orders so far; only the goroutine uses it while it runs
}

var acksSettings = map[string]struct {
	acks    kgo.Acks
	meaning string
}{
	"0":   {kgo.NoAck(), "It counts a record as written as soon as it has sent it."},
	"1":   {kgo.LeaderAck(), "The leader acknowledges a record before any follower has it. Isolate the leader to see what that risks."},
	"all": {kgo.AllISRAcks(), "The leader acknowledges a record when every in-sync replica has it."},
}

func (t *Clients) startProducer() error {
	if err := t.openProducer(); err != nil {
		return err
	}
	t.state.Producing = true
	t.report("checkout writes to the topic "+topic, "Click a record to follow it, or kill a broker.")
	t.producer.writing.Store(true)
	return nil
}

// setAcks replaces the producer, because a client's acks cannot change.
func (t *Clients) setAcks(acks string) error {
	if acks == t.state.Acks {
		return nil
	}
	t.closeProducer()
	t.state.Acks = acks
	var err error
	if t.state.Producing {
		err = t.openProducer()
	}
	t.state.Producing = t.producer != nil
	t.report("The producer now uses acks="+acks, acksSettings[acks].meaning)
	if t.producer != nil {
		t.producer.writing.Store(true)
	}
	return err
}

func (t *Clients) openProducer() error {
	if t.producer != nil {
		return nil
	}
	opts := []kgo.Opt{
		kgo.DefaultProduceTopic(topic), kgo.RequiredAcks(acksSettings[t.state.Acks].acks), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProduceRequestTimeout(3 * time.Second),
	}
	if t.state.Acks != "all" {
		opts = append(opts, kgo.DisableIdempotentWrite()) // idempotence needs acks=all
	}
	p := &producer{viewer: t.viewer, placed: t.placed}
	if err := t.connect(&p.worker, "checkout", p.work, opts...); err != nil {
		return err
	}
	t.producer = p
	return nil
}

func (t *Clients) closeProducer() {
	if p := t.producer; p != nil {
		p.stop()
		t.producer, t.placed = nil, p.placed
	}
}

func (p *producer) work(ctx context.Context) {
	for wait := pause / 10; clock.Sleep(ctx, wait) == nil; {
		if wait = pause / 10; p.writing.Load() {
			p.place()
			wait = pause
		}
	}
}

func (p *producer) place() {
	p.placed++
	key := fmt.Sprint("o-", p.placed)
	value := fmt.Sprintf(`{"item":%q,"amount":%d}`, []string{"lamp", "desk", "kettle"}[p.placed%3], 12+p.placed*37%80)
	report := func(kind trace.Kind) { p.viewer.Add(trace.Entry{Kind: kind, Client: p.name, Text: key}) }
	report(trace.Sent)
	p.client.TryProduce(context.Background(), kgo.KeyStringRecord(key, value), func(_ *kgo.Record, err error) {
		if err != nil {
			report(trace.GaveUp)
		} else {
			report(trace.Acked)
		}
	})
}
