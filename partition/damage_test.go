package partition_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// A damageFixture holds every version that a log's files have had, and the log's expected
// content.
type damageFixture struct {
	cfg           partition.Config
	disk          *vfs.Mem            // the files as they are
	older         map[string][][]byte // earlier contents of each file, the newest last
	batches       [][]byte
	epochs        []partition.EpochStart
	producers     map[int64]string
	recoveryPoint int64
	times         []string
}

// newDamageFixture returns a log of several segments, epochs and producers. It was checkpointed as for a
// clean shutdown once, and then written to until its process crashed.
func newDamageFixture(t testing.TB) *damageFixture {
	w := &damageFixture{
		cfg:   partition.Config{SegmentBytes: 3 * oneBatchSize, IndexIntervalBytes: 1},
		disk:  vfs.NewMem(0),
		older: map[string][][]byte{},
	}
	l := open(t, w.disk, w.cfg)
	for i := range 14 {
		s := batchtest.Spec{LeaderEpoch: int32(i / 4), BaseOffset: int64(i)}
		s.Records = []batchtest.Record{{Value: []byte("a"), Timestamp: batchtest.Timestamp + int64(i*3%7)}}
		if i%2 == 0 {
			s.Producer = &batchtest.Producer{ID: int64(i % 4), Sequence: int32(i / 4)}
		}
		w.batches = append(w.batches, s.Bytes())
		_, err := l.AppendAsLeader(s.Bytes(), int32(i/4), now)
		require.NoError(t, err)
		if i == 9 {
			require.NoError(t, l.Checkpoint(now))
		}
		require.NoError(t, l.Sync())
		w.saveFileVersions(t)
	}
	w.epochs, w.producers, w.recoveryPoint, w.times = l.Epochs(), partition.ProducerStates(l), l.RecoveryPoint(), timeSearchResults(t, l)
	require.NoError(t, l.Close())
	return w
}

// saveFileVersions keeps a copy of each file that has changed.
func (f *damageFixture) saveFileVersions(t testing.TB) {
	names, err := f.disk.List(dir)
	require.NoError(t, err)
	for _, name := range names {
		b, err := vfs.ReadFile(f.disk, dir+"/"+name)
		require.NoError(t, err)
		if n := len(f.older[name]); n == 0 || string(f.older[name][n-1]) != string(b) {
			f.older[name] = append(f.older[name], b)
		}
	}
}

// checkOpenAfter changes a copy of the files and opens the log there. The log must be what it was, or be
// reported as damaged, and must serve nothing that is wrong.
func (f *damageFixture) checkOpenAfter(t testing.TB, name, what string, change func(disk vfs.FS)) {
	disk := cloneDir(t, f.disk, func(string) bool { return true })
	change(disk)
	l, found, err := partition.Open(disk, dir, f.cfg)
	require.NoError(t, err, "%s %s", name, what)
	defer l.Close()
	end, whole := l.LogEndOffset(), l.LogEndOffset() == int64(len(f.batches))
	isLog := strings.HasSuffix(name, ".log")
	if !isLog {
		require.True(t, whole && len(found.Corrupt) == 0 || strings.HasSuffix(name, ".snapshot") && len(found.Corrupt) > 0, "%s %s: %v", name, what, found)
	}
	require.True(t, end >= f.recoveryPoint || len(found.Corrupt) > 0, "%s %s: the log ends at %d", name, what, end)
	for offset := l.LogStartOffset(); offset < end; offset++ {
		b, err := l.Read(nil, offset, end, 1, true)
		if err != nil {
			require.ErrorIs(t, err, metadata.ErrCorruptMessage)
			require.True(t, isLog, "%s %s: %v", name, what, err)
			continue
		}
		require.Equal(t, f.batches[offset][16:], b[16:], "%s %s: offset %d", name, what, offset)
	}
	if whole && len(found.Corrupt) == 0 && !isLog {
		require.Equal(t, f.epochs, l.Epochs(), "%s %s", name, what)
		require.Equal(t, f.producers, partition.ProducerStates(l), "%s %s", name, what)
		require.Equal(t, f.times, timeSearchResults(t, l), "%s %s", name, what)
	}
	require.NoError(t, l.Close())
	again, second, err := partition.Open(disk, dir, f.cfg)
	require.NoError(t, err)
	defer again.Close()
	require.Empty(t, second.Corrupt, "%s %s: the damage is reported only once", name, what)
	require.Equal(t, end, again.LogEndOffset())
}

func TestOpen_HandlesDamageToAnyFile(t *testing.T) {
	w := newDamageFixture(t)
	require.EqualValues(t, 12, w.recoveryPoint)
	kinds := map[string]int{}
	for name := range w.older {
		kinds[name[strings.IndexByte(name, '.')+1:]]++
		if _, err := vfs.ReadFile(w.disk, dir+"/"+name); err != nil {
			continue // removed since
		}
		w.checkOpenAfter(t, name, "missing", func(disk vfs.FS) { require.NoError(t, disk.Remove(dir+"/"+name)) })
		w.checkOpenAfter(t, name, "empty", func(disk vfs.FS) { edit(t, disk, dir+"/"+name, func([]byte) []byte { return nil }) })
		for i, old := range w.older[name] {
			w.checkOpenAfter(t, name, fmt.Sprintf("as it was %d times ago", len(w.older[name])-1-i), func(disk vfs.FS) {
				edit(t, disk, dir+"/"+name, func([]byte) []byte { return old })
			})
		}
		b := w.older[name][len(w.older[name])-1]
		for at := 0; at < len(b); at += testmain.Amount(7, 1) {
			w.checkOpenAfter(t, name, fmt.Sprintf("cut off at %d", at), func(disk vfs.FS) {
				edit(t, disk, dir+"/"+name, func(b []byte) []byte { return b[:at] })
			})
			w.checkOpenAfter(t, name, fmt.Sprintf("with a flipped bit at %d", at), func(disk vfs.FS) {
				edit(t, disk, dir+"/"+name, func(b []byte) []byte { b[at] ^= 1 << (at % 8); return b })
			})
		}
		w.checkOpenAfter(t, name, "with trailing garbage", func(disk vfs.FS) {
			edit(t, disk, dir+"/"+name, func(b []byte) []byte { return append(b, "garbage"...) })
		})
	}
	require.Len(t, kinds, 6, "%v", kinds) // log, index, timeindex, milestones, snapshot, and the epochs
}

// If snapshots that a truncation had removed come back, Open still finds the log as it is.
func TestOpen_IgnoresSnapshotsFromBeforeTruncation(t *testing.T) {
	cfg := partition.Config{SegmentBytes: 3 * oneBatchSize, IndexIntervalBytes: 1}
	for _, to := range []int64{2, 5, 7, 8} {
		disk := vfs.NewMem(0)
		l := open(t, disk, cfg)
		for range 8 {
			sendAs(t, l, 1, int32(l.LogEndOffset()))
		}
		require.NoError(t, l.Checkpoint(now))
		before := cloneDir(t, disk, func(name string) bool { return strings.HasSuffix(name, ".snapshot") })
		_, err := l.Truncate(to)
		require.NoError(t, err)
		for range 12 - to {
			appendTo(t, l, 9, "b")
		}
		want, epochs := values(t, l, 0), l.Epochs()
		states := partition.ProducerStates(l)
		require.NoError(t, l.Close())
		names, err := before.List(dir)
		require.NoError(t, err)
		for _, name := range names {
			b, err := vfs.ReadFile(before, dir+"/"+name)
			require.NoError(t, err)
			disk := cloneDir(t, disk, func(string) bool { return true })
			require.NoError(t, vfs.WriteFileSynced(disk, dir+"/"+name, b))
			for _, newest := range []string{"", "9", "10", "11"} { // all newer snapshots are gone
				if newest != "" {
					_ = disk.Remove(fmt.Sprintf("%s/%020s.snapshot", dir, newest))
				}
			}
			l, found, err := partition.Open(disk, dir, cfg)
			require.NoError(t, err)
			require.Empty(t, found.Corrupt)
			require.Equal(t, want, values(t, l, 0), "%s after a truncation to %d", name, to)
			require.Equal(t, epochs, l.Epochs())
			require.Equal(t, states, partition.ProducerStates(l))
			require.NoError(t, l.Close())
		}
	}
}
