package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/metadata"
)

// recoveryTimeout is how long the cluster may take to recover once everything is
// healed: a minute of virtual time.
const recoveryTimeout = time.Minute

// A Result is the outcome of a run.
type Result struct {
	Plan     Plan
	Extent   Extent
	Tally    Tally
	Counts   history.Counts // of the topics of transactions
	Wrong    []error
	Schedule string // what the nemesis did, and when
	Report   string // the cluster and its last events; only if something is wrong
}

// An Extent says how much a run has covered: the simulated time and the injected faults.
type Extent struct {
	Simulated time.Duration
	Faults    map[string]int // that took place, by kind
}

// String returns everything that helps to understand a failure.
func (r Result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v%v\n", r.Plan, r.Tally)
	if c := r.Counts; r.Plan.Transactions != nil {
		fmt.Fprintf(&b, "%d transactions committed, %d aborted, %d of unknown outcome, %d records read committed\n", c.Committed, c.Aborted, c.Unknown, c.Read)
	}
	for _, err := range r.Wrong {
		fmt.Fprintf(&b, "WRONG: %v\n", err)
	}
	if len(r.Wrong) > 0 {
		fmt.Fprintf(&b, "the schedule:\n%s\n%s", r.Schedule, r.Report)
	}
	return b.String()
}

// A run is the state of one simulation in progress.
type run struct {
	plan    Plan
	ctx     context.Context // ends when the run is cut short
	cancel  context.CancelFunc
	cluster *brokertest.C
	begun   time.Time
	history History
	records history.Records // of the topics of transactions
	nemesis *nemesis

	mu        sync.Mutex
	errs      []error
	firstDump string // what the cluster looked like when the first thing went wrong
}

// Run executes a plan and checks the outcome. It must be called in a bubble of virtual time
// (brokertest.Virtual), whose end then checks that no goroutine is left. t provides the context
// and the directory but is not failed; the caller must check the Result.
func Run(t *testing.T, plan Plan) Result {
	r := &run{plan: plan, begun: time.Now()}
	r.ctx, r.cancel = context.WithCancel(t.Context())
	defer r.cancel()
	s := &recordingTB{TB: t, errorf: r.errorf}
	s.isolate(func() { r.play(s) })
	s.runCleanups()
	tally, wrong := r.history.Check()
	result := Result{Plan: plan, Tally: tally, Counts: r.records.Count(), Wrong: slices.Concat(r.errs, wrong, r.records.Broken())}
	if r.nemesis != nil {
		result.Schedule = r.nemesis.schedule()
		result.Extent = Extent{time.Since(r.begun), r.nemesis.kinds}
	}
	if len(result.Wrong) > 0 {
		result.Report = r.firstDump + s.output.String()
	}
	return result
}

func (r *run) play(s *recordingTB) {
	r.cluster = brokertest.Start(s, r.plan.options()...)
	r.begun = time.Now()
	r.nemesis = newNemesis(r)
	for _, at := range r.plan.partitions() {
		if t := r.plan.topic(at.Topic); t.Forgets {
			r.history.Wished(at, 0)
			if t.Retention > 0 {
				r.history.Ages(at)
			}
		}
	}
	ctx, cancel := context.WithTimeout(r.ctx, r.plan.Length)
	defer cancel()
	watching, stop := context.WithCancel(s.Context())

	var all, producers sync.WaitGroup
	for i := range r.plan.Readers {
		all.Go(func() { r.read(ctx, i) })
	}
	for i, w := range r.plan.Producers {
		producers.Go(func() { r.produce(ctx, i, w) })
	}
	all.Go(r.startGroups(ctx, watching))
	finishTransactions := r.startTransactions(ctx)
	if r.plan.Guest {
		producers.Go(func() { r.recreateRepeatedly(ctx) })
	}
	var temporary []temporaryGroup
	producers.Go(func() { temporary = r.createAndDeleteGroups(ctx) })
	all.Go(func() {
		s.isolate(func() { (&monitor{run: r, seen: map[metadata.TopicPartition]*partitionHistory{}}).runUntil(watching) })
	})
	all.Go(func() { r.nemesis.restartFailedBrokers(watching) })
	r.nemesis.injectFaults(ctx)
	r.heal()
	r.waitUntil(brokersim.FullISR())
	finishTransactions()
	producers.Wait()
	r.waitUntil(replicasCaughtUp())
	r.finish()
	if r.plan.Guest {
		r.checkRecreatedTopic()
	}
	r.deleteAfterRestart(temporary)
	if r.plan.Transactions != nil {
		r.readAllCommitted("reader after the restart")
	}
	stop()
	all.Wait()
	r.cluster.CheckInvariants()
}

// restart kills all brokers at once and starts them on slow disks. No client writes any more, so the
// replicas have to get in sync without new records.
func (r *run) restart() {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 6))
	var names []string
	for _, b := range r.cluster.Brokers() {
		names = append(names, b.Name())
	}
	r.nemesis.claim(names...) // restartFailedBrokers may be starting one of them.
	for _, b := range r.cluster.Brokers() {
		b.Disk().Slow(millis(rng, 0, 5), millis(rng, 0, 50))
		if err := b.Kill(); err != nil && !r.nemesis.failedByDiskFault(b) {
			r.errorf("killing %s at the end: %v", b.Name(), err)
		}
	}
	for _, b := range r.cluster.Brokers() {
		if err := b.Start(); err != nil {
			r.errorf("starting %s again: %v", b.Name(), err)
			continue
		}
		r.nemesis.noteRestart(b.ID())
	}
	r.nemesis.release(names...)
	r.waitUntil(replicasCaughtUp())
	r.cluster.Heal()
}

// heal ends every fault. The nemesis has started whatever it had stopped, so a
// node that is still down is an error, unless a fault of its disk showed only now.
func (r *run) heal() {
	r.cluster.Heal()
	for _, n := range r.cluster.Coordinator().Nodes() {
		if !n.Process().Up() {
			r.errorf("%s is %s although nobody stopped it", n.Name(), n.Process())
		}
	}
	for _, b := range r.cluster.Brokers() {
		r.nemesis.claim(b.Name()) // restartFailedBrokers may be starting it.
		if state := b.Process(); !state.Up() && !r.nemesis.failedByDiskFault(b) {
			r.errorf("%s is %s although nobody stopped it", b.Name(), state)
		}
		r.nemesis.release(b.Name())
	}
}

// waitUntil waits until cond holds, and reports an error if that takes longer than recoveryTimeout.
func (r *run) waitUntil(cond brokersim.Cond) {
	ctx, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
	defer cancel()
	if err := r.cluster.Wait(ctx, cond); err != nil {
		r.errorf("after the last fault was healed: %v", err)
	}
}

// finish reads everything back, up to a last record in each partition, and waits
// until the groups are done.
func (r *run) finish() {
	ends := r.writeLastRecords()
	for i := range 2 {
		ctx, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
		for n := 0; !r.consume(ctx, fmt.Sprintf("final reader %d.%d", i, n), ends) && ctx.Err() == nil; n++ {
		}
		if ctx.Err() != nil {
			r.errorf("final reader %d has not reached the ends %v after %v", i, ends, recoveryTimeout)
		}
		cancel()
	}
	r.awaitGroupsDone(ends)
}

// writeLastRecords writes one more record to each partition, with a key of its own, so that
// compaction keeps it. It returns the ends of the partitions after these records.
func (r *run) writeLastRecords() map[metadata.TopicPartition]int64 {
	ends := map[metadata.TopicPartition]int64{}
	cl, err := kgo.NewClient(r.clientOptions(kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		r.errorf("client: %v", err)
		return ends
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
	defer cancel()
	for _, at := range r.plan.partitions() {
		s := Send{Producer: "last", Place: at, Value: fmt.Sprint("last/", at), Acks: acksAll, Idempotent: true}
		record := &kgo.Record{Topic: at.Topic, Partition: at.Partition, Key: []byte(s.Value)}
		if r.plan.topic(at.Topic).Keys > 0 {
			s.Key, record.Value = s.Value, []byte("x")
			record.Headers = []kgo.RecordHeader{{Key: "value", Value: []byte(s.Value)}}
		}
		begun := r.history.Begin(s)
		if err := cl.ProduceSync(ctx, record).FirstErr(); err != nil {
			r.errorf("a last record for %v: %v", at, err)
			continue
		}
		r.history.Acked(begun, record.Offset)
		ends[at] = record.Offset + 1
	}
	return ends
}

// errorf records an error, and for the first one also a dump of the cluster.
func (r *run) errorf(format string, args ...any) {
	var dump strings.Builder
	r.mu.Lock()
	first := len(r.errs) == 0
	if len(r.errs) < 20 {
		r.errs = append(r.errs, fmt.Errorf("%.3fs: "+format, append([]any{time.Since(r.begun).Seconds()}, args...)...))
	}
	r.mu.Unlock()
	if first && r.cluster != nil {
		fmt.Fprintf(&dump, "when the first thing went wrong, %v after the beginning (%v):\n", time.Since(r.begun), time.Now().Format(time.TimeOnly))
		r.cluster.Dump(&dump)
		writeRecentEvents(&dump, r.cluster.Cluster)
		r.mu.Lock()
		r.firstDump = dump.String()
		r.mu.Unlock()
	}
	if r.plan.Hasty {
		r.cancel()
	}
}

// writeRecentEvents writes the cluster's most recent events to w.
func writeRecentEvents(w *strings.Builder, c *brokersim.Cluster) {
	const many = 150
	last := c.Snapshot().Seq
	if last == 0 {
		return
	}
	var told event.Narrator
	for e := range c.Events(context.Background(), max(last, many)-many) {
		if line := told.Line(e); line != "" {
			fmt.Fprintf(w, "%5d  %s\n", e.Seq, line)
		}
		if e.Seq >= last {
			return
		}
	}
}

// replicasCaughtUp holds when no reassignment is in progress, and all replicas of every partition have the same
// log end offset and know that everything is committed.
func replicasCaughtUp() brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		for _, p := range s.Partitions {
			if ok, why := brokersim.Reassigned(p.Topic, p.Partition)(s); !ok {
				return false, why
			}
			l, _ := p.Replica(p.Leader)
			for _, r := range p.Replicas {
				if r.LEO != l.LEO || r.HW != l.LEO || len(p.Replicas) != len(p.Assigned) {
					return false, fmt.Sprintf("the replicas of %s-%d to catch up: broker %d has LEO %d and HW %d, leader %d has LEO %d and HW %d",
						p.Topic, p.Partition, r.Broker, r.LEO, r.HW, p.Leader, l.LEO, l.HW)
				}
			}
		}
		return brokersim.FullISR()(s)
	}
}
