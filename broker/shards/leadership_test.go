package shards

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// When the leadership ends, every waiting call fails immediately with ErrNotCoordinator.
func TestLostLeadership_FailsWaitingCalls(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(2, 1, 2)
		synctest.Wait()
		w.follow()
		s, err := w.shards.Loaded(t.Context(), "apples")
		require.NoError(t, err)
		pending, err := s.Write(t.Context(), set(count{"apples", 1}))
		require.NoError(t, err)
		require.NoError(t, s.acquire(t.Context())) // as if a slow write were under way
		waits := map[string]func() error{
			"for replicas":    func() error { return pending.Await(t.Context()) },
			"for an offset":   func() error { return s.AwaitCommitted(t.Context(), 2) },
			"to write":        func() error { _, err := s.Write(t.Context(), set(count{"apples", 2})); return err },
			"for all writers": func() error { return s.Barrier(t.Context()) },
		}
		answered := make(chan error, len(waits))
		for what, wait := range waits {
			go func() { answered <- fmt.Errorf("it waited %s: %w", what, wait()) }()
		}
		synctest.Wait()
		require.Empty(t, answered)
		require.NoError(t, s.Err())
		began := time.Now()
		w.elect(1, 1, 2)
		for range waits {
			require.ErrorIs(t, <-answered, metadata.ErrNotCoordinator)
		}
		require.Zero(t, time.Since(began))
		require.ErrorIs(t, s.Err(), metadata.ErrNotCoordinator)
		require.ErrorIs(t, s.Leads(), metadata.ErrNotCoordinator)
		_, err = w.shards.Of("apples")
		require.ErrorIs(t, err, metadata.ErrNotCoordinator)
		s.release()
	})
}

func TestMissingTopic_NotCoordinator(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		_, err := w.shards.Loaded(t.Context(), "apples")
		require.ErrorIs(t, err, metadata.ErrNotCoordinator)
		require.ErrorContains(t, err, "not made yet")
		s := w.open()
		w.shards.Follow(nil)
		require.ErrorIs(t, s.Err(), metadata.ErrNotCoordinator, "it is deleted")
		_, all := w.shards.Ready()
		require.True(t, all)
	})
}

// A broker that leads again gets a new shard, because another leader may have written meanwhile. A write
// that is based on the old table is rejected.
func TestALeaderResignsAndComesBack(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		old := w.open()
		w.write(old, count{"apples", 1}, count{"pears", 2})
		w.elect(1, 1, 2)
		w.appendFetched(record.KeyValue{Key: []byte("apples"), Value: []byte("7")})
		s := w.open()
		require.NotSame(t, old, s)
		require.EqualValues(t, 3, s.Epoch)
		require.Equal(t, "apples=7 pears=2 ", s.dump())
		require.Equal(t, "apples=1 pears=2 ", old.dump(), "the old shard is not updated")
		_, err := old.Write(t.Context(), func(t *stock) ([]count, error) { return []count{{"apples", t.quantity["apples"] - 1}}, nil })
		require.ErrorIs(t, err, metadata.ErrNotCoordinator)
		w.write(s, count{"pears", -1})
		require.Equal(t, "apples=7 ", s.dump())
	})
}

// A topic that is deleted and created again has other shards, even in the same leader epoch.
func TestRecreatedTopic_GetsNewShards(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		old := w.open()
		again := *w.topic
		again.ID = metadata.UUID{2}
		w.shards.Follow(&again)
		require.ErrorIs(t, old.Err(), metadata.ErrNotCoordinator)
		s, err := w.shards.Of("apples")
		require.NoError(t, err)
		require.NotSame(t, old, s)
	})
}

// A partition change that is not an election keeps the shard.
func TestAnISRChangeIsNoElection(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		s := w.open()
		p := w.topic.Partitions[0]
		p.ISR, p.PartitionEpoch = []int32{1, 2}, p.PartitionEpoch+1
		w.publish(p)
		same, err := w.shards.Loaded(t.Context(), "apples")
		require.NoError(t, err)
		require.Same(t, s, same)
	})
}
