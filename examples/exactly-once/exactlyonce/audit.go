package exactlyonce

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/examples/internal/story"
)

// A tally counts what a consumer of the prices found.
type tally struct {
	orders, priced, duplicates int
	broken                     []error // the violations that the history checker found
}

func (t tally) ok() bool { return t.priced == t.orders && len(t.broken) == 0 }

func (t tally) String() string {
	return fmt.Sprintf("orders=%d priced=%d lost=%d duplicates=%d", t.orders, t.priced, t.orders-t.priced, t.duplicates)
}

// inWords returns the tally for the viewer.
func (t tally) inWords(transactional bool) story.Result {
	result := story.Result{
		Headline: fmt.Sprintf("%d orders have %d prices", t.orders, t.priced+t.duplicates),
		Why:      "A price that was written before the program died stays in the log, and consumers read it as well as its duplicate.",
		Counts: []story.Count{
			story.Counted("orders", t.orders), story.Counted("priced", t.priced), story.Counted("lost", t.orders-t.priced), story.Counted("duplicated", t.duplicates),
		},
	}
	if transactional {
		result.Why = "A price that was written before the program died stays in the log, but it is aborted, and read_committed consumers skip it."
	}
	if t.ok() && t.duplicates == 0 {
		result.Headline = "Each order has exactly one price"
	}
	return result
}

// A verdict has the tallies without transactions and with them.
type verdict struct{ without, with tally }

func (v verdict) OK() bool       { return v.without.ok() && v.with.ok() }
func (v verdict) String() string { return "verdict: " + v.with.String() }

// audit reads the prices as a downstream consumer would, counts them, and prints the log around one order.
func (d *demo) audit(order int64) (tally, error) {
	all, err := d.read(kgo.ReadUncommitted())
	if err != nil {
		return tally{}, err
	}
	committed, err := d.read(kgo.ReadCommitted())
	if err != nil {
		return tally{}, err
	}
	reader, delivered := d.history.Reader("audit"), map[int64]bool{}
	for _, r := range committed {
		if !r.Attrs.IsControl() {
			reader.Read(r.Topic, r.Partition, r.Offset, string(r.Key))
			delivered[r.Offset] = true
		}
	}
	reader.Finished(priced)
	prices, broken := d.history.Count(priced), d.history.Broken()
	result := tally{d.history.Count(story.Topic).Acked, prices.Read, prices.Doubled, broken}
	d.narrator.ConcludeWith("verdict: "+result.String(), result.inWords(d.transactional))

	d.printLog(all, delivered, order)
	for _, err := range broken {
		d.narrator.Print("broken: " + err.Error())
	}
	return result, nil
}

// read returns the log of prices with its markers.
func (d *demo) read(level kgo.IsolationLevel) (log []*kgo.Record, _ error) {
	client, err := story.NewClient(d.cluster, kgo.ClientID("audit"), kgo.ConsumeTopics(priced), kgo.FetchIsolationLevel(level), kgo.KeepControlRecords())
	if err != nil {
		return nil, err
	}
	defer client.Close()
	p, _ := d.cluster.Snapshot().Partition(priced, 0)
	for len(log) == 0 || log[len(log)-1].Offset+1 < p.HighWatermark {
		fetches := client.PollFetches(d.ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("reading the prices: %w", err)
		}
		log = append(log, fetches.Records()...)
	}
	return log, nil
}

// printLog prints the log from the price before an order to the one after it.
func (d *demo) printLog(log []*kgo.Record, delivered map[int64]bool, order int64) {
	find := func(order int64) int {
		return slices.IndexFunc(log, func(r *kgo.Record) bool { return string(r.Key) == orderKey(order) })
	}
	d.narrator.Heading("priced-0 where the program was killed")
	d.narrator.Print("  offset  in the log            a read_committed consumer")
	for i, last := max(0, find(order-1)), find(order+1); i <= last; i++ {
		r, marker := log[i], kmsg.ControlRecordKey{}
		what := fmt.Sprintf("price of %s   skips it", r.Key)
		if delivered[r.Offset] {
			what = fmt.Sprintf("price of %s   reads it", r.Key)
		} else if r.Attrs.IsControl() && marker.ReadFrom(r.Key) == nil {
			what = fmt.Sprintf("marker: %v", marker.Type)
		}
		d.narrator.Print(fmt.Sprintf("  %6d  %s", r.Offset, what))
	}
}
