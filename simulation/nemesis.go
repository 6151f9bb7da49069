package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/clock"
)

// A nemesis injects faults into a cluster, one after another and several at once,
// and undoes each after a while. Its choices are determined by the seed, except for
// those that depend on the current state: which broker leads, which nodes are down
// already, and whether the cluster could survive one more loss of records.
type nemesis struct {
	run     *run
	rng     *rand.Rand
	enabled []fault

	wg sync.WaitGroup

	mu        sync.Mutex
	busy      map[string]bool // nodes that an injection has claimed
	lossy     map[int32]int64 // brokers that may have lost records, and their broker epoch at that time
	corrupted map[int32]bool  // brokers whose disk was damaged, which may be found much later
	// diskErrors are the errors that the nemesis injected into a broker's disk during its current process.
	diskErrors map[int32][]error
	slow       map[int32]int  // how many faults make a broker's disk slow
	done       []string       // the lines of the schedule
	kinds      map[string]int // how many injections of each fault are in the schedule
}

func newNemesis(r *run) *nemesis {
	n := &nemesis{
		run: r, rng: rand.New(rand.NewPCG(r.plan.Seed, 2)), busy: map[string]bool{}, lossy: map[int32]int64{}, corrupted: map[int32]bool{},
		diskErrors: map[int32][]error{}, slow: map[int32]int{}, kinds: map[string]int{},
	}
	for _, f := range slices.Concat(generalFaults, groupFaults, transactionFaults) {
		if slices.Contains(r.plan.Faults, f.name) {
			n.enabled = append(n.enabled, f)
		}
	}
	return n
}

// injectFaults injects faults until ctx ends, and returns when all of them are undone.
func (n *nemesis) injectFaults(ctx context.Context) {
	if n.run.plan.Moves {
		n.wg.Go(func() { n.reassignRepeatedly(ctx) })
	}
	for len(n.enabled) > 0 && clock.Sleep(ctx, between(n.rng, n.run.plan.Every/4, 2*n.run.plan.Every)) == nil {
		f := n.enabled[n.rng.IntN(len(n.enabled))]
		// Each injection has its own random generator, so that its choices do not
		// depend on the other faults in force.
		d := &injection{n: n, ctx: ctx, name: f.name, rng: rand.New(rand.NewPCG(n.rng.Uint64(), 3)), lasts: millis(n.rng, 50, 6000)}
		n.wg.Go(func() { f.do(d) })
	}
	<-ctx.Done()
	n.wg.Wait()
}

// schedule returns what was done, in order.
func (n *nemesis) schedule() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Join(n.done, "\n")
}

// tryClaim claims nodes for one injection. It returns false if another injection has claimed any of them.
func (n *nemesis) tryClaim(nodes ...string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.ContainsFunc(nodes, func(name string) bool { return n.busy[name] }) {
		return false
	}
	for _, name := range nodes {
		n.busy[name] = true
	}
	return true
}

// claim waits until none of the nodes is claimed, and then claims them.
func (n *nemesis) claim(nodes ...string) {
	for !n.tryClaim(nodes...) {
		time.Sleep(time.Millisecond)
	}
}

func (n *nemesis) release(nodes ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range nodes {
		delete(n.busy, name)
	}
}

// allowRecordLoss reports whether these brokers may lose records now, and if so counts them
// among those that have. A broker that has lost records has recovered once it is
// in the ISR of everything that it hosts, under a registration made after the loss.
func (n *nemesis) allowRecordLoss(brokers ...int32) bool {
	s := n.run.cluster.Snapshot()
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, epoch := range n.lossy {
		if hasRecovered(s, id, epoch) && !n.corrupted[id] {
			delete(n.lossy, id)
		}
	}
	lossyCount := len(n.lossy)
	for _, id := range brokers {
		if _, already := n.lossy[id]; !already {
			lossyCount++
		}
	}
	if lossyCount > n.run.plan.maxLossyBrokers() {
		return false
	}
	for _, id := range brokers {
		b, _ := s.Broker(id)
		n.lossy[id] = b.Epoch
	}
	return true
}

// cancelRecordLoss undoes allowRecordLoss for a broker that turned out to have lost nothing.
func (n *nemesis) cancelRecordLoss(broker int32) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.lossy, broker)
}

// mayHaveLostRecords reports whether the broker's log may lack records that it once held.
func (n *nemesis) mayHaveLostRecords(broker int32) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	_, lost := n.lossy[broker]
	return lost
}

func hasRecovered(s brokersim.Snapshot, id int32, before int64) bool {
	b, _ := s.Broker(id)
	if b.Epoch <= before || b.Registration != brokersim.Unfenced {
		return false
	}
	return !slices.ContainsFunc(s.Partitions, func(p brokersim.PartitionState) bool {
		return slices.Contains(p.Assigned, id) && !slices.Contains(p.ISR, id)
	})
}

// An injection is one occurrence of a fault while it is being carried out.
type injection struct {
	n     *nemesis
	ctx   context.Context // the nemesis's context; the injection ends early with it
	name  string
	rng   *rand.Rand
	lasts time.Duration

	counted bool // it has been counted in nemesis.kinds
}

// logf adds a line to the schedule.
func (d *injection) logf(format string, args ...any) {
	line := fmt.Sprintf("%8.3fs  %s: ", time.Since(d.n.run.begun).Seconds(), d.name) + fmt.Sprintf(format, args...)
	d.n.mu.Lock()
	defer d.n.mu.Unlock()
	d.n.done = append(d.n.done, line)
	if !d.counted {
		d.counted = true
		d.n.kinds[d.name]++
	}
}

// wait waits for as long as the fault lasts.
func (d *injection) wait() { clock.Sleep(d.ctx, d.lasts) }

// broker picks a random broker: half of the time the leader of some partition, otherwise any broker.
func (d *injection) broker() *brokersim.Broker {
	if d.rng.IntN(2) == 0 {
		if b := d.leader(); b != nil {
			return b
		}
	}
	return pick(d.rng, d.n.run.cluster.Brokers()...)
}

// leader returns the leader of a random partition, or nil if it has none.
func (d *injection) leader() *brokersim.Broker {
	at := pick(d.rng, d.n.run.plan.partitions()...)
	return d.n.run.cluster.Cluster.Leader(at.Topic, at.Partition)
}

// node picks a random coordinator node: half of the time the active one, otherwise any node.
func (d *injection) node() *brokersim.Node {
	if q := d.n.run.cluster.Coordinator(); d.rng.IntN(2) == 0 && q.Active() != nil {
		return q.Active()
	}
	return pick(d.rng, d.n.run.cluster.Coordinator().Nodes()...)
}

// split divides network endpoints at random into two parts; neither part is empty.
func (d *injection) split(all []brokersim.End) (some, rest []brokersim.End) {
	d.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	k := 1 + d.rng.IntN(len(all)-1)
	return all[:k], all[k:]
}

func (d *injection) brokers() (all []brokersim.End) {
	for _, b := range d.n.run.cluster.Brokers() {
		all = append(all, brokersim.B(b.ID()))
	}
	return all
}

func (d *injection) nodes() (all []brokersim.End) {
	for _, n := range d.n.run.cluster.Coordinator().Nodes() {
		all = append(all, brokersim.Q(n.ID()))
	}
	return all
}

func between(r *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(r.Int64N(int64(to-from)+1))
}
