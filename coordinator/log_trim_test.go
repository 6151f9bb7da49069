package coordinator

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/event"
)

// After padding, the entries that a window retains are within the limits, and all others are freeable.
func TestLogWindow_PaddingBoundsWhatIsKept(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := logWindow{maxEntries: rapid.IntRange(minTrailing, 200).Draw(t, "maxEntries")}
		log := rapid.SliceOfN(rapid.SampledFrom([]int{0, 100, 20_000, 100_000, 1 << 20, 5 << 20}), 1, 300).Draw(t, "sizes")
		for _, size := range log {
			w.add(size)
		}
		for range w.paddingEntries() {
			w.add(0)
			log = append(log, 0)
		}
		require.Zero(t, w.paddingEntries())
		require.LessOrEqual(t, w.trailingEntries(), w.maxEntries)
		kept, freed := 0, 0
		for i, size := range log {
			if i < len(log)-w.trailingEntries() {
				freed += size
			} else {
				kept += size
			}
		}
		require.LessOrEqual(t, kept, trailingBytes)
		require.Equal(t, freed, w.freeable)
	})
}

func TestLogWindow_SmallEntriesNeedNoPadding(t *testing.T) {
	w := logWindow{maxEntries: defaultSnapshotEvery}
	for range 2 * defaultSnapshotEvery {
		w.add(200)
		require.Zero(t, w.paddingEntries())
	}
	require.Equal(t, defaultSnapshotEvery, w.trailingEntries())
}

func logBytes(t *testing.T, n *Node) (total int) {
	first, last := n.store.(*store).bounds()
	for i := first; i <= last; i++ {
		var l raft.Log
		require.NoError(t, n.store.GetLog(i, &l))
		total += len(l.Data)
	}
	return total
}

// A member with a large subscription joins again and again, while one node is down.
func TestLogTrim_LargeGroupEntries(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		victim := r.active().cfg.ID%3 + 1
		r.kill(victim)
		time.Sleep(2 * time.Second)
		m := bs[0].member("billing", "a-1")
		for i := range 16 {
			m.metadata = fmt.Append(make([]byte, 1<<20), i)
			require.NoError(t, m.join())
			require.NoError(t, m.sync())
		}
		r.start(victim)
		r.requireConverged()
		time.Sleep(2 * time.Second)
		for _, n := range r.nodes {
			require.Less(t, logBytes(t, n), snapshotBytes+trailingBytes)
			require.LessOrEqual(t, n.metadataLog.bytes, 8<<20)
		}
	})
}

// largeEntries returns n entries of 1 MiB each that change nothing.
func largeEntries(n int) [][]byte {
	return slices.Repeat([][]byte{znode.Command{Kind: znode.Write, Ops: []znode.Op{{Data: make([]byte, 1<<20)}}}.Encode()}, n)
}

// A follower has a slow link. The leader retains the entries that it lacks for a few snapshots, and no longer.
func TestLogTrim_SparesAConnectedFollowerForAWhile(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		leader := r.active()
		time.Sleep(time.Second)
		needed := leader.raft.Load().LastIndex()
		r.net.Latency([]string{leader.name}, []string{event.CoordinatorNode(leader.cfg.ID%3 + 1)}, 100*time.Millisecond, 0)
		for snapshots := 1; snapshots <= graceSnapshots+1; snapshots++ {
			for before := leader.store.(*store).snaps.newest(); before == leader.store.(*store).snaps.newest(); synctest.Wait() {
				require.NoError(t, leader.proposeAll(t.Context(), largeEntries(1)))
			}
			first, _ := leader.store.FirstIndex()
			require.Equal(t, snapshots <= graceSnapshots, first <= needed, "after %d snapshots", snapshots)
		}
	})
}

// The former leader has uncommitted entries at the indexes of the next leader's large entries.
func TestLogTrim_DeposedNodeCatchesUp(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		old := r.active()
		for id := range r.nodes {
			if id != old.cfg.ID {
				r.kill(id)
			}
		}
		require.Error(t, old.proposeAll(old.active.Load().ctx, make([][]byte, maxCommands)))
		r.kill(old.cfg.ID)
		r.start(old.cfg.ID%3+1, (old.cfg.ID+1)%3+1)
		next := r.active()
		require.NoError(t, next.proposeAll(t.Context(), largeEntries(10)))
		r.eventually(func() bool { return logBytes(t, next) < snapshotBytes+trailingBytes })

		r.start(old.cfg.ID)
		want := next.raft.Load().LastIndex()
		require.NoError(t, next.verifyLeadership(t.Context()))
		r.eventually(func() bool { return r.nodes[old.cfg.ID].raft.Load().AppliedIndex() > want })
	})
}
