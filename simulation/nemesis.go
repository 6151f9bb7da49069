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

// A nemesis harms a cluster, with one fault after another and several at once,
// and undoes each after a while. What it does is drawn from the seed, except for
// what depends on the moment: who leads, which nodes are down already, and
// whether one more loss of records could still be survived.
type nemesis struct {
	run  *run
	rng  *rand.Rand
	menu []fault

	wg sync.WaitGroup

	mu     sync.Mutex
	busy   map[string]bool // nodes that a deed has claimed
	lossy  map[int32]int64 // brokers that may have lost records, and their broker epoch at that time
	rotten map[int32]bool  // brokers whose disk was damaged, which may be found much later
	// refusals are the errors that the nemesis had a broker's disk return during its present life.
	refusals map[int32][]error
	slow     map[int32]int  // how many faults make a broker's disk slow
	done     []string       // the schedule
	kinds    map[string]int // how many deeds of each name are in it
}

func newNemesis(r *run) *nemesis {
	n := &nemesis{
		run: r, rng: rand.New(rand.NewPCG(r.plan.Seed, 2)), busy: map[string]bool{}, lossy: map[int32]int64{}, rotten: map[int32]bool{},
		refusals: map[int32][]error{}, slow: map[int32]int{}, kinds: map[string]int{},
	}
	for _, f := range slices.Concat(menu, groupMenu, transactionMenu) {
		if slices.Contains(r.plan.Faults, f.name) {
			n.menu = append(n.menu, f)
		}
	}
	return n
}

// rage injects faults until ctx ends, and returns when all of them are undone.
func (n *nemesis) rage(ctx context.Context) {
	if n.run.plan.Moves {
		n.wg.Go(func() { n.moveAround(ctx) })
	}
	for len(n.menu) > 0 && clock.Sleep(ctx, between(n.rng, n.run.plan.Every/4, 2*n.run.plan.Every)) == nil {
		f := n.menu[n.rng.IntN(len(n.menu))]
		// Each fault has a generator of its own, so that what it draws does not
		// depend on the other faults in force.
		d := &deed{n: n, ctx: ctx, name: f.name, rng: rand.New(rand.NewPCG(n.rng.Uint64(), 3)), lasts: millis(n.rng, 50, 6000)}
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

// take claims nodes for one deed. It returns false if another deed has some of them.
func (n *nemesis) take(nodes ...string) bool {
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

// await claims nodes as soon as no deed has any of them.
func (n *nemesis) await(nodes ...string) {
	for !n.take(nodes...) {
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

// mayLose reports whether these brokers may lose records now, and if so counts them
// among those that have. A broker that has lost records is whole again once it is
// in the ISR of everything that it hosts, under a registration made after the loss.
func (n *nemesis) mayLose(brokers ...int32) bool {
	s := n.run.cluster.Snapshot()
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, epoch := range n.lossy {
		if whole(s, id, epoch) && !n.rotten[id] {
			delete(n.lossy, id)
		}
	}
	hurt := len(n.lossy)
	for _, id := range brokers {
		if _, already := n.lossy[id]; !already {
			hurt++
		}
	}
	if hurt > n.run.plan.spare() {
		return false
	}
	for _, id := range brokers {
		b, _ := s.Broker(id)
		n.lossy[id] = b.Epoch
	}
	return true
}

// lostNothing takes back that mayLose counted a broker.
func (n *nemesis) lostNothing(broker int32) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.lossy, broker)
}

// hasLost reports whether the broker's log may lack records that it once held.
func (n *nemesis) hasLost(broker int32) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	_, lost := n.lossy[broker]
	return lost
}

func whole(s brokersim.Snapshot, id int32, before int64) bool {
	b, _ := s.Broker(id)
	if b.Epoch <= before || b.Registration != brokersim.Unfenced {
		return false
	}
	return !slices.ContainsFunc(s.Partitions, func(p brokersim.PartitionState) bool {
		return slices.Contains(p.Assigned, id) && !slices.Contains(p.ISR, id)
	})
}

// A deed is one fault while it is being carried out.
type deed struct {
	n     *nemesis
	ctx   context.Context // of the nemesis; a deed ends early with it
	name  string
	rng   *rand.Rand
	lasts time.Duration

	counted bool // among the nemesis's kinds
}

// say adds a line to the schedule.
func (d *deed) say(format string, args ...any) {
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
func (d *deed) wait() { clock.Sleep(d.ctx, d.lasts) }

// broker draws a broker: half of the time the leader of some partition, otherwise any broker.
func (d *deed) broker() *brokersim.Broker {
	if d.rng.IntN(2) == 0 {
		if b := d.leader(); b != nil {
			return b
		}
	}
	return pick(d.rng, d.n.run.cluster.Brokers()...)
}

// leader returns the leader of a random partition, or nil if it has none.
func (d *deed) leader() *brokersim.Broker {
	at := pick(d.rng, d.n.run.plan.places()...)
	return d.n.run.cluster.Cluster.Leader(at.Topic, at.Partition)
}

// node draws a coordinator node: half of the time the active one, otherwise any node.
func (d *deed) node() *brokersim.Node {
	if q := d.n.run.cluster.Coordinator(); d.rng.IntN(2) == 0 && q.Active() != nil {
		return q.Active()
	}
	return pick(d.rng, d.n.run.cluster.Coordinator().Nodes()...)
}

// ends splits the ends of the network at random; neither part is empty.
func (d *deed) ends(all []brokersim.End) (some, rest []brokersim.End) {
	d.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	k := 1 + d.rng.IntN(len(all)-1)
	return all[:k], all[k:]
}

func (d *deed) brokers() (all []brokersim.End) {
	for _, b := range d.n.run.cluster.Brokers() {
		all = append(all, brokersim.B(b.ID()))
	}
	return all
}

func (d *deed) nodes() (all []brokersim.End) {
	for _, n := range d.n.run.cluster.Coordinator().Nodes() {
		all = append(all, brokersim.Q(n.ID()))
	}
	return all
}

func between(r *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(r.Int64N(int64(to-from)+1))
}
