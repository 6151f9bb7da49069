package faults

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
)

func (a Args) broker() *brokersim.Broker { return a.Node.(*brokersim.Broker) }

// timeOr returns the time with that index, or fallback if it is omitted.
func (a Args) timeOr(index int, fallback time.Duration) time.Duration {
	if index < len(a.Times) {
		return a.Times[index]
	}
	return fallback
}

// down returns the effect of a fault that has ended the node's process.
func (a Args) down() Effect { return Effect{restore: func(context.Context) { a.EnsureUp(a.Node) }} }

// healable returns the Inject of a fault that ends when it is healed.
func healable(inject func(Args) *brokersim.Fault) func(Args) (Effect, error) {
	return func(a Args) (Effect, error) {
		f := inject(a)
		if f.Err() != nil {
			return Effect{}, f.Err()
		}
		return Effect{Fault: f}, nil
	}
}

// ending returns the Inject of a fault that ends a node's process at once.
func ending(end func(Node) error) func(Args) (Effect, error) {
	return func(a Args) (Effect, error) {
		if err := end(a.Node); err != nil {
			return Effect{}, err
		}
		return a.down(), nil
	}
}

func stop(a Args) (Effect, error) {
	b, ok := a.Node.(*brokersim.Broker)
	if !ok {
		return Effect{}, fmt.Errorf("%s has no graceful shutdown: kill it instead", a.Node.Name())
	}
	wasRunning := b.Process() == brokersim.Running
	err := b.Stop()
	if !wasRunning || err != nil && b.Process() != brokersim.Stopped { // a kill or a power loss may abort the shutdown
		return Effect{}, err
	}
	return a.down(), err // the broker exits even if the coordinator does not approve
}

func wipe(a Args) (Effect, error) {
	if a.EnsureUp != nil && a.Node.Process().Up() {
		if err := a.Node.Kill(); err != nil {
			return Effect{}, err
		}
	}
	if err := a.broker().Wipe(); err != nil {
		return Effect{}, err
	}
	return a.down(), nil
}

func pause(a Args) (Effect, error) {
	a.Node.Pause()
	if state := a.Node.Process(); state != brokersim.Paused {
		return Effect{}, fmt.Errorf("%s is %s, and so cannot be paused", a.Node.Name(), state)
	}
	return Effect{restore: func(context.Context) { a.Node.Resume() }}, nil
}

func slowDisk(a Args) *brokersim.Fault {
	if len(a.Times) == 0 {
		return a.Node.Disk().Slow(200*time.Millisecond, 500*time.Millisecond)
	}
	return a.Node.Disk().Slow(a.Times[0], a.timeOr(1, a.Times[0]))
}

func failDisk(d *brokersim.Disk) *brokersim.Fault { return d.Fail(syscall.EIO) }

// failingWrites returns the Inject of a disk fault that makes a node shut down at its next write. Recover starts the
// node again, unless it was down before the fault.
func failingWrites(inject func(*brokersim.Disk) *brokersim.Fault) func(Args) (Effect, error) {
	return func(a Args) (Effect, error) {
		wasUp := a.Node.Process().Up()
		e, err := healable(func(a Args) *brokersim.Fault { return inject(a.Node.Disk()) })(a)
		if err == nil && wasUp {
			e.restore = func(ctx context.Context) {
				_ = clock.Sleep(ctx, 100*time.Millisecond) // the node may still be shutting down
				a.EnsureUp(a.Node)
			}
		}
		return e, err
	}
}

func rot(a Args) (Effect, error) {
	place := 0.5
	if a.Fraction != nil {
		place = *a.Fraction
	}
	where, err := a.broker().Rot(a.Partition.Topic, a.Partition.Partition, place)
	if err != nil {
		return Effect{}, err
	}
	return Effect{Note: fmt.Sprintf("%s: a bit is flipped in %s", a.Node.Name(), where)}, nil
}

func failTokens(a Args) *brokersim.Fault {
	if len(a.Times) == 0 {
		return a.Cluster.FailTokenEndpoint()
	}
	return a.Cluster.SlowTokenEndpoint(a.Times[0])
}
