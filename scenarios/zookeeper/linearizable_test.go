package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/go-zookeeper/zk"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// A register is a znode as the checker knows it.
type register struct {
	data    string
	version int32
}

// An access is a read with the register that it returned, or a conditional write with its data and expected version.
type access struct {
	register
	writes bool
	err    error
}

var model = (&porcupine.NondeterministicModel{
	Init: func() []any { return []any{register{}} },
	Step: func(state, input, _ any) []any {
		r, a := state.(register), input.(access)
		written, fits, refused := register{a.data, r.version + 1}, a.version == r.version, errors.Is(a.err, zk.ErrBadVersion)
		switch {
		case !a.writes && r == a.register, a.writes && !fits && a.err != nil:
			return []any{r}
		case a.writes && fits && a.err == nil:
			return []any{written}
		case a.writes && fits && !refused: // the connection was lost
			return []any{r, written}
		}
		return nil
	},
}).ToModel()

// Four clients compare and set while nodes die, pause and are cut off. Reads that follow a sync must be linearizable
// with the writes. Reads without a sync may be stale, which the checker must detect, but never older than what the same
// client has already seen.
func TestWritesAreLinearizable(t *testing.T) {
	for seed := range testmain.Seeds(1, 20) {
		runScenario(t, func(s *scenario) { s.True(porcupine.CheckOperations(model, s.contend(seed, true)), "seed %d", seed) }, brokersim.SnapshotEvery(64))
	}
	noticed := false
	for seed := uint64(0); seed < 10 && !noticed; seed++ { // not every run has an old read
		runScenario(t, func(s *scenario) { noticed = !porcupine.CheckOperations(model, s.contend(seed, false)) })
	}
	if !noticed {
		t.Error("the checker finds no old read among those without a sync")
	}
}

func (s *scenario) contend(seed uint64, synced bool) []porcupine.Operation {
	s.create(s.connect(1), "/r", "", 0)
	s.c.Net().Latency([]brokersim.End{brokersim.Q(3)}, []brokersim.End{brokersim.Q(1), brokersim.Q(2)}, 40*time.Millisecond, 10*time.Millisecond)
	ctx, stop := context.WithCancel(s.t.Context())
	var clients sync.WaitGroup
	var clock atomic.Int64 // a logical clock, because virtual time stands still during operations that do not wait
	histories := make([][]porcupine.Operation, 4)
	for i := range int32(4) {
		c := contender{conn: s.connect(i%3+1, (i+1)%3+1, (i+2)%3+1), t: s.t, clock: &clock, synced: synced}
		clients.Go(func() { histories[i] = c.run(ctx, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	rng := rand.New(rand.NewPCG(seed, 99))
	for range 5 {
		time.Sleep(time.Second)
		s.injectFault(rng)
	}
	stop()
	clients.Wait()
	_, stat, err := s.connect(1, 2, 3).Get("/r")
	s.NoError(err)
	s.Greater(stat.Version, int32(10))
	return slices.Concat(histories...)
}

// injectFault makes a node unavailable for a while. It picks the active node more often than the others.
func (s *scenario) injectFault(rng *rand.Rand) {
	n := s.c.Coordinator().Active()
	if n == nil || rng.IntN(2) == 0 {
		n = s.node(1 + rng.Int32N(3))
	}
	switch how := rng.IntN(4); how {
	case 0:
		n.Pause()
		defer n.Resume()
	case 1:
		defer n.Isolate().Heal()
	default:
		s.NoError([]func() error{n.Kill, n.PowerOff}[how-2]())
		defer func() { s.NoError(n.Start()) }()
	}
	time.Sleep(time.Duration(rng.Int64N(int64(3 * time.Second))))
}

type contender struct {
	t      *testing.T
	conn   *zk.Conn
	clock  *atomic.Int64
	synced bool
}

func (c contender) run(ctx context.Context, rng *rand.Rand) (history []porcupine.Operation) {
	newest, session := int32(0), c.conn.SessionID()
	for ctx.Err() == nil {
		time.Sleep(time.Duration(rng.IntN(200)) * time.Millisecond)
		called := c.clock.Add(1)
		seen, err := c.read()
		if err != nil {
			continue
		}
		if seen.version < newest {
			c.t.Errorf("version %d after %d", seen.version, newest)
		}
		// A write without a response either took effect before the next response in its session, or never will.
		if last := len(history) - 1; last >= 0 && session == c.conn.SessionID() {
			history[last].Return = min(history[last].Return, c.clock.Add(1))
		}
		history = append(history, porcupine.Operation{Input: access{register: seen}, Call: called, Return: c.clock.Add(1)})
		newest, session = seen.version, c.conn.SessionID()

		a, write := access{register: register{fmt.Sprint(called), seen.version}, writes: true}, porcupine.Operation{Call: c.clock.Add(1), Return: math.MaxInt64}
		if _, a.err = c.conn.Set("/r", []byte(a.data), a.version); a.err == nil || errors.Is(a.err, zk.ErrBadVersion) {
			write.Return = c.clock.Add(1)
			newest++
		}
		write.Input = a
		history = append(history, write)
	}
	return history
}

func (c contender) read() (register, error) {
	if c.synced {
		if _, err := c.conn.Sync("/r"); err != nil {
			return register{}, err
		}
	}
	data, stat, err := c.conn.Get("/r")
	if err != nil {
		return register{}, err
	}
	return register{string(data), stat.Version}, nil
}
