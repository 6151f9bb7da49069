package simulation

import (
	"context"
	"syscall"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// The tests of package simulation_test need these.
var (
	CheckRoll = checkAssignment
	IsGone    = isDataLoss
)

// A Nemesis injects faults when a test calls its methods.
type Nemesis struct{ *nemesis }

// NewNemesis returns a nemesis that restarts failed brokers until ctx ends.
func NewNemesis(ctx context.Context, c *brokertest.C) Nemesis {
	r := &run{cluster: c, begun: time.Now()}
	n := newNemesis(r)
	r.nemesis = n
	go n.restartFailedBrokers(ctx)
	return Nemesis{n}
}

// Slow makes a broker's disk slow.
func (n Nemesis) Slow(b *brokersim.Broker, write time.Duration) {
	n.addSlowFaults(b.ID(), 1)
	b.Disk().Slow(write, 0)
}

// Fail makes a broker's disk fail for a while. It reports whether the broker shut down or still may.
func (n Nemesis) Fail(ctx context.Context, b *brokersim.Broker, lasts time.Duration) bool {
	d := &injection{n: n.nemesis, ctx: ctx, name: "failing disk", lasts: lasts}
	return d.injectDiskError(b, syscall.EIO, func(disk *brokersim.Disk) *brokersim.Fault { return disk.Fail(syscall.EIO) })
}

// Heal ends every fault, and returns what is wrong then.
func (n Nemesis) Heal() []error {
	n.run.heal()
	return n.run.errs
}
