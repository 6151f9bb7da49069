package simulation

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/clock"
)

// WithMoves returns the plan with partition reassignments in addition to all other faults,
// and with enough brokers that there is somewhere to move the partitions.
func (p Plan) WithMoves() Plan {
	p.Moves, p.Brokers = true, max(p.Brokers, 4)
	return p
}

// reassignRepeatedly reassigns one partition after another until ctx ends, those of internal topics too. It has
// its own random generator, so that it does not change the other faults of a seed.
func (n *nemesis) reassignRepeatedly(ctx context.Context) {
	cl, err := kgo.NewClient(n.run.clientOptions()...)
	if err != nil {
		n.run.errorf("client: %v", err)
		return
	}
	defer cl.Close()
	d := &injection{n: n, ctx: ctx, name: "move", rng: rand.New(rand.NewPCG(n.run.plan.Seed, 455))}
	for clock.Sleep(ctx, millis(d.rng, 50, 1500)) == nil {
		d.move(kadm.NewClient(cl))
	}
}

// move reassigns a partition to random brokers, running or not, and keeps its replication factor. In two cases of
// three it slows down replication, and then cancels the reassignment or overrides it with other brokers.
func (d *injection) move(admin *kadm.Client) {
	all := d.n.run.cluster.Snapshot().Partitions
	p := pick(d.rng, slices.DeleteFunc(all, func(p brokersim.PartitionState) bool { return p.Topic == "idle" && p.Partition > 0 })...)
	elsewhere := func() (to []int32) {
		for _, i := range d.rng.Perm(d.n.run.plan.Brokers)[:len(p.Assigned)-len(p.Removing)] {
			to = append(to, int32(i+1))
		}
		return to
	}
	if d.rng.IntN(3) == 0 {
		d.reassign(admin, p, elsewhere())
		return
	}
	defer d.net().Latency(d.brokers(), d.brokers(), millis(d.rng, 10, 100), 0).Heal()
	d.reassign(admin, p, elsewhere())
	if clock.Sleep(d.ctx, millis(d.rng, 5, 400)) == nil {
		d.reassign(admin, p, pick(d.rng, nil, elsewhere()))
	}
}

// reassign requests a reassignment, or its cancellation if to is nil. The request may be rejected.
func (d *injection) reassign(admin *kadm.Client, p brokersim.PartitionState, to []int32) {
	ctx, cancel := context.WithTimeout(d.ctx, 2*time.Second)
	defer cancel()
	answers, err := admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{p.Topic: {p.Partition: to}})
	d.counted = cmp.Or(err, answers.Error()) != nil // One injection makes all moves; this makes logf count each accepted one.
	d.logf("%s-%d to %v (error: %v)", p.Topic, p.Partition, to, cmp.Or(err, answers.Error()))
}
