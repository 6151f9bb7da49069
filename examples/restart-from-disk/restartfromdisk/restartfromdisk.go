// Package restartfromdisk takes all nodes down at once and starts them again from what
// is on disk, in three ways: every process is killed; the power fails everywhere,
// with each record synced before it was acknowledged; and the same without a sync.
//
// The first two lose nothing that was acknowledged: that is promised. The third may
// lose whatever the disks had not been told to keep, and the program counts it.
package restartfromdisk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/examples/internal/story"
)

// A disaster happens to every node at once.
type disaster struct {
	name     string
	flush    string // flush.messages of the topic
	broker   func(*brokersim.Broker) error
	node     func(*brokersim.Node) error
	promised bool // to lose nothing
	why      string
}

const never = "9223372036854775807" // Kafka's default: the operating system syncs when it likes

var disasters = []disaster{
	{"every process killed", never, (*brokersim.Broker).Kill, (*brokersim.Node).Kill, true,
		"promised: what was written stays, though no process is left"},
	{"power gone, flush.messages=1", "1", (*brokersim.Broker).PowerOff, (*brokersim.Node).PowerOff, true,
		"promised: each record was on the disks of all in-sync replicas before its ack"},
	{"power gone, no flush", never, (*brokersim.Broker).PowerOff, (*brokersim.Node).PowerOff, false,
		"allowed: all replicas lost what they had only written, all at the same time"},
}

// kept is the verdict on the orders that were promised to survive.
type kept struct{ story.Verdict }

func (k kept) String() string {
	return fmt.Sprintf("verdict: acked=%d read=%d lost=%d", k.Acked, k.Read, len(k.Lost))
}

// Run tells the story on out.
func Run(ctx context.Context, out io.Writer, opts ...brokersim.Option) (story.Outcome, error) {
	dir, err := os.MkdirTemp("", "restart-from-disk-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	fmt.Fprintln(out, "orders with acks=all on three replicas; then everything goes down at once and is started again")
	fmt.Fprintln(out)
	fmt.Fprintf(out, "  %-30s %6s %6s %6s\n", "", "acked", "read", "lost")
	var promised kept
	for i, d := range disasters {
		v, back, err := d.befall(ctx, filepath.Join(dir, fmt.Sprint(i)), opts)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.name, err)
		}
		story.Ask(out, d.name+": is anything lost?")
		fmt.Fprintf(out, "  %-30s %6d %6d %6d   %s\n", d.name, v.Acked, v.Read, len(v.Lost), d.why)
		fmt.Fprintf(out, "  %-30s %s\n", "", back)
		if d.promised {
			promised.Acked += v.Acked
			promised.Read += v.Read
			promised.Lost = append(promised.Lost, v.Lost...)
			promised.Duplicates += v.Duplicates
		}
	}
	fmt.Fprintln(out)
	if promised.Duplicates > 0 {
		fmt.Fprintf(out, "%d orders are there twice\n", promised.Duplicates)
	}
	return promised, nil
}

// befall lets the disaster happen to a cluster under load, and reads what a new
// cluster finds in the directory.
func (d disaster) befall(ctx context.Context, dir string, opts []brokersim.Option) (v story.Verdict, back string, err error) {
	opts = append(opts, brokersim.DataDir(dir),
		brokersim.Topic(story.Topic, 1, 3, "min.insync.replicas=2", "flush.messages="+d.flush))
	ledger := story.NewLedger()
	if err := d.strike(ctx, ledger, opts); err != nil {
		return v, "", err
	}
	c, err := brokersim.New(ctx, opts...)
	if err != nil {
		return v, "", fmt.Errorf("starting again: %w", err)
	}
	defer c.Close()
	if err := story.ReadAll(ctx, c, ledger); err != nil {
		return v, "", err
	}
	return ledger.Verdict(), comeback(ctx, c), nil
}

// strike takes all nodes down after 200 orders, while acks are still on their way.
func (d disaster) strike(ctx context.Context, ledger *story.Ledger, opts []brokersim.Option) error {
	c, err := brokersim.New(ctx, opts...)
	if err != nil {
		return err
	}
	defer c.Close()
	shop, err := story.NewShop(c, ledger, kgo.AllowIdempotentProduceCancellation())
	if err != nil {
		return err
	}
	placing, stop := context.WithCancel(ctx)
	defer shop.Close()
	defer c.Close() // before the shop, whose Close waits for answers
	defer stop()
	if err := shop.PlaceAll(placing, 150); err != nil { // however slow the disks are, there is something to lose
		return err
	}
	if err := shop.Place(placing, 50, time.Millisecond); err != nil {
		return err
	}
	var downs []error
	for _, b := range c.Brokers() {
		downs = append(downs, d.broker(b))
	}
	for _, n := range c.Coordinator().Nodes() {
		downs = append(downs, d.node(n))
	}
	return errors.Join(downs...)
}

// comeback says how the partition got its leader after the restart.
func comeback(ctx context.Context, c *brokersim.Cluster) string {
	elected, last := "", c.Snapshot().Seq
	for e := range c.Events(ctx, 0) {
		if e.Kind == event.LeaderElected {
			elected = fmt.Sprintf("started again: broker %v leads, epoch %v; %v", e.Data["leader"], e.Data["epoch"], e.Data["why"])
		}
		if e.Seq >= last {
			break
		}
	}
	return elected
}
