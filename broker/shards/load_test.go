package shards

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
)

// A new leader rebuilds the table from its log, whichever leader wrote the records. Tombstones delete
// entries, and undecodable records are skipped.
func TestALogIsReplayed(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(1, 1, 2)
		apples, pears := record.KeyValue{Key: []byte("apples"), Value: []byte("3")}, record.KeyValue{Key: []byte("pears"), Value: []byte("4")}
		w.appendFetched(record.KeyValue{Key: []byte("!")}, apples, pears)
		w.appendFetched(record.KeyValue{Key: []byte("apples"), Value: []byte("5")}, record.KeyValue{Key: []byte("plums"), Value: []byte("many")})
		w.appendFetched(record.KeyValue{Key: []byte("pears")})
		s := w.open()
		require.Equal(t, "apples=5 ", s.dump())
		require.True(t, s.opened)
		s.View(func(t *stock) { require.EqualValues(w.t, 5, t.newest) })
		require.EqualValues(t, 6, w.replica.Log().EndOffsetForEpoch(1).Offset)
		require.EqualValues(t, 7, w.replica.Log().LogEndOffset(), "the first record of the new epoch is the shard's own")
	})
}

// Until the first record of its own epoch is committed, a leader cannot know which writes a former leader
// has acknowledged. Until then it serves neither reads nor writes.
func TestAShardIsLoading(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(2, 1, 2)
		synctest.Wait()
		began := time.Now()
		_, err := w.shards.Loaded(t.Context(), "apples")
		require.ErrorIs(t, err, metadata.ErrCoordinatorLoadInProgress)
		require.Equal(t, loadTimeout, time.Since(began), "the request waits for the load")
		w.config.Strict = true
		_, err = w.shards.Loaded(t.Context(), "apples")
		require.ErrorIs(t, err, metadata.ErrCoordinatorLoadInProgress)
		require.Equal(t, loadTimeout, time.Since(began), "a strict broker does not wait")
		w.config.Strict = false

		s, err := w.shards.Of("apples")
		require.NoError(t, err)
		_, err = s.Write(t.Context(), set(count{"apples", 1}))
		require.ErrorIs(t, err, metadata.ErrCoordinatorLoadInProgress)
		require.NoError(t, s.Barrier(t.Context()))
		shards, all := w.shards.Ready()
		require.Empty(t, shards)
		require.False(t, all)

		loaded := make(chan error, 1)
		go func() { _, err := w.shards.Loaded(t.Context(), "apples"); loaded <- err }()
		synctest.Wait()
		require.False(t, s.opened)
		w.follow()
		require.NoError(t, <-loaded)
		require.True(t, s.opened)
		shards, all = w.shards.Ready()
		require.Equal(t, []*shop{s}, shards)
		require.True(t, all)
	})
}

// Loading a corrupt log that has no other replica is retried indefinitely: the corruption may be repaired,
// and a table with a gap would be worse than none.
func TestALogCannotBeRead(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.elect(1, 1, 2)
		for i := range 20 { // the newest records stay in memory
			w.appendFetched(record.KeyValue{Key: fmt.Append(nil, i), Value: []byte(strings.Repeat("0", loadBytes/2) + "1")})
		}
		const damaged = loadBytes/2 + 1000 // in the second batch
		w.flipBit(damaged)
		w.elect(2, 2)
		time.Sleep(10*loadRetry + loadRetry/2)
		_, err := w.shards.Loaded(t.Context(), "apples")
		require.ErrorIs(t, err, metadata.ErrCoordinatorLoadInProgress)
		s, err := w.shards.Of("apples")
		require.NoError(t, err)
		require.Empty(t, s.dump(), "a partly loaded table is not visible")
		w.flipBit(damaged)
		time.Sleep(loadRetry)
		s, err = w.shards.Loaded(t.Context(), "apples")
		require.NoError(t, err)
		s.View(func(s *stock) { require.Len(t, s.quantity, 20) })
	})
}

// Replaying a compacted log yields the same table.
func TestACompactedLogIsReplayed(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		s := w.open()
		w.replica.Log().SetConfig(partition.Config{SegmentBytes: 1 << 10})
		for i := range 100 {
			w.write(s, count{"apples", i}, count{fmt.Sprint("box ", i%10), i})
			w.write(s, count{fmt.Sprint("box ", i%10), -1}, count{"pears", 100 - i})
		}
		done, err := w.replica.Compact(partition.NewCleaner(1<<20), time.Now(), 0, nil)
		require.NoError(t, err)
		require.Less(t, done.RecordsAfter, done.RecordsBefore/4)
		w.elect(1, 1, 2)
		again := w.open()
		require.Equal(t, "apples=99 pears=1 ", again.dump())
	})
}
