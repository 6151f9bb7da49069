package partition_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

func sized(n int) []byte {
	return batchtest.Spec{Records: []batchtest.Record{{Value: bytes.Repeat([]byte("x"), n)}}}.Bytes()
}

// A leader's batch, the spans that it lends to its followers, and the content of all their memory
// disks are the same bytes in memory, without any copy.
func TestAllReplicasShareOneCopyOfABatch(t *testing.T) {
	leader, follower := open(t, vfs.NewMem(1), partition.Config{}), open(t, vfs.NewMem(2), partition.Config{})
	for range 3 {
		_, err := leader.AppendAsLeader(sized(40_000), 1, now)
		require.NoError(t, err)
	}
	spans, ok := leader.Lend(nil, 0, 3, 1<<20, true)
	require.True(t, ok)
	require.Equal(t, 3, len(spans))
	again, ok := leader.Lend(nil, 1, 3, 1<<20, true)
	require.True(t, ok)
	require.Same(t, &spans[1].Bytes()[0], &again[0].Bytes()[0])
	for _, s := range spans {
		_, err := follower.AppendSpanAsFollower(s, 1)
		require.NoError(t, err)
	}
	a, err := leader.Read(nil, 0, 3, 1<<20, true)
	require.NoError(t, err)
	b, err := follower.Read(nil, 0, 3, 1<<20, true)
	require.NoError(t, err)
	require.True(t, bytes.Equal(a, b))
}

// Corrupting one disk affects neither the other disks nor spans that were lent.
func TestRotStaysOnItsDisk(t *testing.T) {
	disks := []*vfs.Mem{vfs.NewMem(1), vfs.NewMem(2)}
	leader, follower := open(t, disks[0], partition.Config{}), open(t, disks[1], partition.Config{})
	_, err := leader.AppendAsLeader(sized(40_000), 1, now)
	require.NoError(t, err)
	spans, ok := leader.Lend(nil, 0, 1, 1<<20, true)
	require.True(t, ok)
	_, err = follower.AppendSpanAsFollower(spans[0], 1)
	require.NoError(t, err)
	want := string(spans[0].Bytes())
	for i, log := range []*partition.Log{leader, follower} {
		f, err := disks[i].Open(dir + "/00000000000000000000.log")
		require.NoError(t, err)
		defer f.Close()
		_, err = f.WriteAt([]byte{0xff}, 5000)
		require.NoError(t, err)
		require.Equal(t, want, string(spans[0].Bytes()))
		dropTail(log)
		_, err = log.Read(nil, 0, 1, 1<<20, true)
		damage := new(partition.CorruptError)
		require.ErrorAs(t, err, &damage)
		if i == 0 {
			got, err := follower.Read(nil, 0, 1, 1<<20, true)
			require.NoError(t, err)
			require.Equal(t, want, string(got))
		}
	}
}

// Only what is in memory is lent, and only if there is enough of it.
func TestLend_OnlyLargeBatchesInMemory(t *testing.T) {
	onDisk, err := vfs.NewOS(t.TempDir())
	require.NoError(t, err)
	for name, disk := range map[string]vfs.FS{"memory": vfs.NewMem(1), "files": onDisk} {
		t.Run(name, func(t *testing.T) {
			l := open(t, disk, partition.Config{})
			for _, size := range []int{10, 20_000, 30_000, 10, 20_000} {
				_, err := l.AppendAsLeader(sized(size), 1, now)
				require.NoError(t, err)
			}
			_, ok := l.Lend(nil, 0, 1, 1<<20, true)
			require.False(t, ok, "it is small")
			want, err := l.Read(nil, 1, 5, 1<<20, true)
			require.NoError(t, err)
			spans, ok := l.Lend(nil, 1, 5, 1<<20, true)
			require.True(t, ok)
			require.True(t, bytes.Equal(want, slab.AppendTo(nil, spans)))
			spans, ok = l.Lend(nil, 2, 5, 100, false)
			require.True(t, ok)
			require.Zero(t, len(spans), "it does not fit")
			spans, ok = l.Lend(spans, 2, 5, 100, true)
			require.True(t, ok)
			require.Equal(t, 1, len(spans), "whatever its size")
			_, ok = l.Lend(nil, 6, 7, 100, true)
			require.False(t, ok, "beyond the log end, where Read would fail")
			dropTail(l)
			_, ok = l.Lend(nil, 1, 5, 1<<20, true)
			require.False(t, ok, "it is only in the files")
			require.EqualValues(t, 5, l.LogEndOffset())
			require.NotZero(t, slab.Size(spans))
		})
	}
}

// A span lent by a log on a real disk stays unchanged until it is given back, whatever happens to the
// log. The memory disk of a follower keeps a copy of it.
func TestLentBatchesStayUntilTheyAreGivenBack(t *testing.T) {
	onDisk, err := vfs.NewOS(t.TempDir())
	require.NoError(t, err)
	l, follower := open(t, onDisk, partition.Config{}), open(t, vfs.NewMem(1), partition.Config{})
	var held []slab.Span
	var want [][]byte
	for round := range int64(50) {
		_, err := l.AppendAsLeader(sized(3_000+100*int(round)), 1, now)
		require.NoError(t, err)
		spans, ok := l.Lend(nil, round, round+1, 1<<20, true)
		require.True(t, ok)
		require.False(t, spans[0].Permanent())
		_, err = follower.AppendSpanAsFollower(spans[0], 1)
		require.NoError(t, err)
		held, want = append(held, spans[0]), append(want, bytes.Clone(spans[0].Bytes()))
		if round%7 == 6 {
			dropTail(l)
		}
		if round%3 == 2 { // a block may be reused only after its spans are given back
			held[0].GiveBack()
			held, want = held[1:], want[1:]
		}
		for i, s := range held {
			require.True(t, bytes.Equal(want[i], s.Bytes()))
		}
	}
	a, err := l.Read(nil, 0, 50, 1<<20, true)
	require.NoError(t, err)
	b, err := follower.Read(nil, 0, 50, 1<<20, true)
	require.NoError(t, err)
	require.True(t, bytes.Equal(a, b))
}

// On a busy log, smaller batches lie one after the other in a slab, and are lent as one span.
func TestSmallerBatchesShareASlab(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{})
	for range 40 {
		_, err := l.AppendAsLeader(sized(5_000), 1, now)
		require.NoError(t, err)
	}
	want, err := l.Read(nil, 0, 40, 1<<20, true)
	require.NoError(t, err)
	spans, ok := l.Lend(nil, 0, 40, 1<<20, true)
	require.True(t, ok)
	require.Equal(t, 8, len(spans), "three by themselves, slabs of three, six and twelve, then thirteen to a slab of 64 KiB")
	require.True(t, bytes.Equal(want, slab.AppendTo(nil, spans)))
	again, ok := l.Lend(nil, 10, 40, 12_000, true)
	require.True(t, ok)
	require.Equal(t, 1, len(again))
	require.Same(t, &spans[4].Bytes()[4*len(spans[0].Bytes())], &again[0].Bytes()[0])
}

// Where there is room, small batches lie in the slab of the larger ones before them. They count
// as part of what the tail holds.
func TestAMixedTailIsBounded(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{})
	batches := slices.Repeat([][]byte{sized(4_100)}, 14)
	batches = append(batches, sized(3_900)) // it still fits into 64 KiB
	for range 2_500 {
		for _, batch := range batches {
			_, err := l.AppendAsLeader(batch, 1, now)
			require.NoError(t, err)
		}
	}
	end := l.LogEndOffset()
	_, ok := l.Lend(nil, end-1, end, 1<<20, true)
	require.True(t, ok, "the newest is there")
	for back := int64(2_600); back < 6_000; back++ { // 10 MiB and more
		_, ok := l.Lend(nil, end-back, end, 1<<20, true)
		require.False(t, ok, "%d batches are still held", back)
	}
}

// A batch that exceeds the remaining byte limit ends the read, even if a smaller one after it would
// fit. A reader would attribute the gap to compaction, and never fetch the skipped batch.
func TestLend_SkipsNoBatch(t *testing.T) {
	log := open(t, vfs.NewMem(1), partition.Config{})
	const batches = 200
	for i := range batches {
		_, err := log.AppendAsLeader(sized([]int{3000, 10, 9000, 700, 10, 2000, 5000}[i%7]), 1, now)
		require.NoError(t, err)
	}
	lent := 0
	for from := range int64(batches) {
		spans, ok := log.Lend(nil, from, batches, 8000, true)
		if !ok {
			continue
		}
		lent++
		var got []byte
		for _, s := range spans {
			got = append(got, s.Bytes()...)
			s.GiveBack()
		}
		want, err := log.Read(nil, from, batches, 8000, true)
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, got), "from offset %d", from)
	}
	require.Greater(t, lent, batches/4)
}
