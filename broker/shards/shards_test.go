package shards

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// A write is visible to later writes immediately, but is acknowledged only when the in-sync replicas have it.
func TestAWriteIsAnsweredAtTheHighWatermark(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(2, 1, 2)
		synctest.Wait()
		w.follow()
		s, err := w.shards.Loaded(t.Context(), "apples")
		require.NoError(t, err)
		var newest int64
		waits := []func() error{
			func() error {
				pending, err := s.Write(t.Context(), set(count{"apples", 1}))
				require.NoError(t, err)
				return pending.Await(t.Context())
			},
			func() error {
				pending, err := s.Write(t.Context(), func(t *stock) ([]count, error) {
					return []count{{"apples", t.quantity["apples"] + 1}}, nil
				})
				require.NoError(t, err)
				return pending.Await(t.Context())
			},
			func() error {
				s.View(func(t *stock) { newest = t.newest })
				return s.AwaitCommitted(t.Context(), newest+1)
			},
		}
		answered := make(chan error, len(waits))
		for _, wait := range waits {
			go func() { answered <- wait() }()
			synctest.Wait()
		}
		require.Equal(t, "apples=2 ", s.dump())
		require.Empty(t, answered)
		require.EqualValues(t, 2, newest)
		w.follow()
		for range waits {
			require.NoError(t, <-answered)
		}
	})
}

// If the followers do not fetch, the wait times out with a retriable error, and the write may be committed
// later. Until then, a writer can see from the offset in the table that the write is uncommitted.
func TestWrite_AwaitTimesOut(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(2, 1, 2)
		synctest.Wait()
		w.follow()
		s, err := w.shards.Loaded(t.Context(), "apples")
		require.NoError(t, err)
		pending, err := s.Write(t.Context(), set(count{"apples", 1}))
		require.NoError(t, err)
		began := time.Now()
		require.ErrorIs(t, pending.Await(t.Context()), metadata.ErrCoordinatorNotAvailable)
		require.Equal(t, CommitTimeout, time.Since(began))
		require.Equal(t, "apples=1 ", s.dump())
		uncertain := errors.New("the last change is uncertain")
		next := func(t *stock) ([]count, error) {
			if t.newest >= s.Replica.HighWatermark() {
				return nil, uncertain
			}
			return []count{{"apples", 2}}, nil
		}
		_, err = s.Write(t.Context(), next)
		require.ErrorIs(t, err, uncertain)
		w.follow()
		require.NoError(t, pending.Await(t.Context()))
		_, err = s.Write(t.Context(), next)
		require.NoError(t, err)
	})
}

func TestWrite_NothingAppendedIfEmptyOrFailed(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		s := w.open()
		end := w.replica.Log().LogEndOffset()
		pending, err := s.Write(t.Context(), set())
		require.NoError(t, err)
		require.Nil(t, pending)
		require.NoError(t, pending.Await(t.Context()), "there is nothing to wait for")
		soldOut := errors.New("sold out")
		_, err = s.Write(t.Context(), func(*stock) ([]count, error) { return []count{{"apples", 1}}, soldOut })
		require.ErrorIs(t, err, soldOut)
		require.Empty(t, s.dump())
		require.Equal(t, end, w.replica.Log().LogEndOffset())
	})
}

// A new leader finds the unfinished work of its predecessor in its table, and finishes it in OnLoad.
func TestOnLoad_FinishesPredecessorsWork(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.write(w.open(), count{"apples", 3}, count{"apples ordered", 2})
		w.onLoad = func(s *shop) {
			pending, err := s.Write(t.Context(), func(t *stock) ([]count, error) {
				return []count{{"apples", t.quantity["apples"] - t.quantity["apples ordered"]}, {"apples ordered", -1}}, nil
			})
			require.NoError(t, err)
			require.NoError(t, pending.Await(t.Context()))
		}
		w.elect(1, 1, 2)
		require.Equal(t, "apples=1 ", w.open().dump())
	})
}

// Records of one decision are one batch, so they are there together or not at all. Tombstones do
// not depend on each other, and a batch of very many would not fit.
func TestWrite_IsOneBatch(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		s := w.open()
		batches := func(counts []count) (n int) {
			from := w.replica.Log().LogEndOffset()
			w.write(s, counts...)
			read, err := w.replica.Log().Read(nil, from, w.replica.Log().LogEndOffset(), 16<<20, true)
			require.NoError(t, err)
			for range record.Batches(read) {
				n++
			}
			return n
		}
		many := make([]count, 5000)
		for i := range many {
			many[i] = count{fmt.Sprintf("%0100d", i), i}
		}
		many = many[:4000]
		require.Equal(t, 1, batches(many))
		for i := range many {
			many[i].quantity = -1
		}
		require.Equal(t, 2, batches(many))
		require.Empty(t, s.dump())
	})
}

func TestTombstones_SplitByTheLimit(t *testing.T) {
	var kvs []record.KeyValue
	for _, length := range []int{1, 1, 1, 100, 100, 1, 500, 1, 150, 150} {
		kvs = append(kvs, record.KeyValue{Key: make([]byte, length)})
	}
	for limit := range 1200 {
		batches := batchesOf(kvs, limit)
		require.Equal(t, kvs, slices.Concat(batches...))
		for _, b := range batches {
			require.True(t, len(b) == 1 || len(record.BatchOf(b, 0)) <= limit, "%d tombstones under a limit of %d", len(b), limit)
		}
	}
	require.Len(t, batchesOf(kvs, 2000), 1)
}

// If clients wait because the replicas commit nothing, an event says so, once for each outage.
func TestAnOutageIsReportedOnce(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(2, 1, 2)
		synctest.Wait()
		time.Sleep(time.Second)
		require.Empty(t, w.events.Newest(9), "nobody has asked")
		for range 3 {
			_, err := w.shards.Loaded(t.Context(), "apples")
			require.ErrorIs(t, err, metadata.ErrCoordinatorLoadInProgress)
		}
		waits := w.events.Newest(9)
		require.Len(t, waits, 1)
		require.Equal(t, "the first record of leader epoch 1 is not on all replicas that are in sync", waits[0].Data["why"])
		w.follow()
		s, err := w.shards.Loaded(t.Context(), "apples")
		require.NoError(t, err)

		w.config.TopicDefaults.MinInsyncReplicas = 2
		p := w.topic.Partitions[0]
		for range 2 {
			p.ISR, p.PartitionEpoch = []int32{2}, p.PartitionEpoch+1
			w.publish(p)
			for range 3 {
				require.Error(t, s.AwaitCommitted(t.Context(), 99))
			}
			p.ISR, p.PartitionEpoch = []int32{1, 2}, p.PartitionEpoch+1
			w.publish(p)
		}
		waits = w.events.Newest(9)
		require.Len(t, waits, 3)
		require.Equal(t, "1 replica is in sync, and min.insync.replicas is 2", waits[2].Data["why"])
	})
}

// Append errors are translated into the few that clients expect from a group or transaction coordinator.
func TestClientErrors(t *testing.T) {
	for from, to := range map[error]error{
		metadata.ErrNotEnoughReplicas:   metadata.ErrCoordinatorNotAvailable,
		metadata.ErrRequestTimedOut:     metadata.ErrCoordinatorNotAvailable,
		metadata.ErrNotLeaderOrFollower: metadata.ErrNotCoordinator,
		metadata.ErrStorage:             metadata.ErrNotCoordinator,
		metadata.ErrMessageTooLarge:     metadata.ErrMessageTooLarge,
	} {
		require.ErrorIs(t, ClientError(fmt.Errorf("stock-0: %w", from)), to)
	}
}
