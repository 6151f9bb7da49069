package partition_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// A bitRotFixture is a log in whose files a test will flip bits, with the results of reading it while intact.
type bitRotFixture struct {
	disk      *vfs.Mem
	cfg       partition.Config
	log       *partition.Log
	from, end int64
	batches   map[int64]string        // what a read at each offset returns
	times     []partition.TimedOffset // the results of searches by time
	epochs    []partition.EpochStart
	producers map[int64]string
	buf       []byte
}

// bitRotFixtures are the shapes that a log can have: without gaps; with gaps from its own compaction;
// and with gaps in the active segment, copied from a leader.
var bitRotFixtures = map[string]func(t *testing.T) *bitRotFixture{
	"dense":     func(t *testing.T) *bitRotFixture { return newBitRotFixture(t, false) },
	"compacted": func(t *testing.T) *bitRotFixture { return newBitRotFixture(t, true) },
	"copied": func(t *testing.T) *bitRotFixture {
		from := newBitRotFixture(t, true)
		w := &bitRotFixture{disk: vfs.NewMem(0), cfg: from.cfg}
		w.cfg.SegmentBytes = 500
		w.log = open(t, w.disk, w.cfg)
		for w.log.LogEndOffset() < from.end {
			b, err := from.log.Read(nil, w.log.LogEndOffset(), math.MaxInt64, 200, true)
			require.NoError(t, err)
			_, err = w.log.AppendAsFollower(b, math.MaxInt32)
			require.NoError(t, err)
		}
		w.recordExpected(t)
		return w
	},
}

// newBitRotFixture returns a log of several segments, epochs and producers, with batches of one record and
// of several, and timestamps that go up and down.
func newBitRotFixture(t *testing.T, compacted bool) *bitRotFixture {
	w := &bitRotFixture{disk: vfs.NewMem(0), cfg: partition.Config{SegmentBytes: 300, IndexIntervalBytes: 150, Compacted: compacted}}
	w.log = open(t, w.disk, w.cfg)
	for i := range 9 {
		if i == 6 && compacted {
			require.Positive(t, compact(t, w.log, now, partition.Compaction{}).SegmentsLeft)
		}
		s := batchtest.Spec{Producer: &batchtest.Producer{ID: int64(i % 2), Sequence: int32(i / 2 * (1 + i%2))}}
		for j := range 1 + i%2 {
			s.Records = append(s.Records, batchtest.Record{
				Key: fmt.Append(nil, i*5%4-j), Value: []byte("a"), Timestamp: batchtest.Timestamp + int64(i*3%7+j)})
		}
		_, err := w.log.AppendAsLeader(s.Bytes(), int32(i/4), now)
		require.NoError(t, err)
	}
	w.recordExpected(t)
	return w
}

// recordExpected reads the intact log, and stores the results as the expected ones.
func (r *bitRotFixture) recordExpected(t *testing.T) {
	l := r.log
	r.from, r.end, r.batches = l.LogStartOffset(), l.LogEndOffset(), map[int64]string{}
	for offset := r.from; offset < r.end; offset++ {
		b, err := l.Read(nil, offset, r.end, 1, true)
		require.NoError(t, err)
		r.batches[offset] = string(b)
	}
	r.epochs, r.producers = l.Epochs(), partition.ProducerStates(l)
	r.times = r.times[:0]
	r.eachTime(l, func(found partition.TimedOffset, err error) {
		require.NoError(t, err)
		r.times = append(r.times, found)
	})
}

// eachTime calls f with the result of every search by time.
func (r *bitRotFixture) eachTime(l *partition.Log, f func(partition.TimedOffset, error)) {
	for ms := int64(-1); ms < 10; ms += 2 {
		f(l.OffsetForTime(batchtest.Timestamp + ms))
	}
	for limit := r.from; limit <= r.end; limit += 3 {
		f(l.OffsetOfMaxTime(limit))
	}
}

// servesExpected reports whether all reads and searches still return the expected results. Any that
// does not must return an error, or the test fails.
func (r *bitRotFixture) servesExpected(t *testing.T, l *partition.Log, what string) (all bool) {
	all = true
	checkResult := func(same bool, err error) {
		if err != nil {
			require.ErrorIs(t, err, metadata.ErrCorruptMessage, what)
			all = false
		}
		if err == nil && !same {
			require.Fail(t, "the log served corrupt data", what)
		}
	}
	end := min(r.end, l.LogEndOffset())
	for offset := r.from; offset < end; offset++ {
		var err error
		r.buf, err = l.Read(r.buf[:0], offset, end, 1, true)
		checkResult(r.batches[offset] == string(r.buf), err)
	}
	if end < r.end {
		return false
	}
	i := 0
	r.eachTime(l, func(found partition.TimedOffset, err error) {
		checkResult(found == r.times[i], err)
		i++
	})
	return all
}

// bitStepFactor multiplies the step of eachBit. It is larger under the race detector, to save time.
var bitStepFactor = 1

// eachBit flips the bits of the wanted files one after the other, and calls f each time. With a
// step of 3, it flips at least two bits of each byte, and so of each field.
func eachBit(t *testing.T, disk vfs.FS, step int, wanted func(name string) bool, f func(name, what string)) {
	names, err := disk.List(dir)
	require.NoError(t, err)
	for _, name := range names {
		if !wanted(name) {
			continue
		}
		b, err := vfs.ReadFile(disk, dir+"/"+name)
		require.NoError(t, err)
		for i := 0; i < 8*len(b); i += step * bitStepFactor {
			at, bit := i/8, i%8
			flip(t, disk, name, at, b[at]^1<<bit)
			f(name, fmt.Sprintf("%s, byte %d, bit %d", name, at, bit))
			flip(t, disk, name, at, b[at])
		}
	}
}

func flip(t *testing.T, disk vfs.FS, name string, at int, b byte) {
	f, err := disk.Open(dir + "/" + name)
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteAt([]byte{b}, int64(at))
	require.NoError(t, err)
}

func isLog(name string) bool { return strings.HasSuffix(name, ".log") }

// A bit flips anywhere in the batches of an open log. A read returns what was written, or an
// error, even where a batch's checksum does not reach and offsets have gaps.
func TestBitFlip_WhileLogIsOpen(t *testing.T) {
	for shape, made := range bitRotFixtures {
		t.Run(shape, func(t *testing.T) {
			w := made(t)
			dropTail(w.log) // reads from the tail would not see the flipped bits
			eachBit(t, w.disk, testmain.Amount(3, 1), isLog, func(_, what string) {
				require.False(t, w.servesExpected(t, w.log, what), what)
			})
			require.True(t, w.servesExpected(t, w.log, "as it was"))
		})
	}
}

// A bit flips while the log is closed, in any of its files. Open reports it, or a read does, or
// it does no harm. It makes no difference how the log was closed, or whether a snapshot is left.
// The sample is every nineteenth bit.
func TestBitFlip_WhileLogIsClosed(t *testing.T) {
	step := testmain.Amount(19, 1)
	ends := map[string]func(t *testing.T, w *bitRotFixture){
		"killed":       func(*testing.T, *bitRotFixture) {},
		"synced":       func(t *testing.T, w *bitRotFixture) { require.NoError(t, w.log.Sync()) },
		"closed":       func(t *testing.T, w *bitRotFixture) { require.NoError(t, w.log.Close()) },
		"checkpointed": func(t *testing.T, w *bitRotFixture) { require.NoError(t, w.log.Checkpoint(now)) },
		"distrusted":   func(t *testing.T, w *bitRotFixture) { require.NoError(t, w.log.Distrust()) },
	}
	for shape, made := range bitRotFixtures {
		for end, stop := range ends {
			t.Run(shape+"/"+end, func(t *testing.T) {
				t.Parallel()
				w := made(t)
				stop(t, w)
				disk := cloneDir(t, w.disk, func(string) bool { return true })
				l, found := reopenClosed(t, cloneDir(t, disk, func(string) bool { return true }), w.cfg)
				require.Equal(t, partition.Recovery{LogEndOffset: w.end}, found)
				require.Equal(t, w.epochs, l.Epochs())
				w.producers = partition.ProducerStates(l) // a snapshot may know of batches that a compaction has removed
				require.NoError(t, l.Close())
				eachBit(t, disk, step, func(string) bool { return true }, func(name, what string) {
					w.checkReopen(t, cloneDirUnsynced(t, disk), name, what)
				})
			})
		}
	}
}

// cloneDirUnsynced is like cloneDir, but copies all files and does not sync them.
func cloneDirUnsynced(t *testing.T, disk vfs.FS) *vfs.Mem {
	to := vfs.NewMem(0)
	require.NoError(t, to.MkdirAll(dir))
	names, err := disk.List(dir)
	require.NoError(t, err)
	for _, name := range names {
		b, err := vfs.ReadFile(disk, dir+"/"+name)
		require.NoError(t, err)
		f, err := to.Create(dir + "/" + name)
		require.NoError(t, err)
		_, err = f.WriteAt(b, 0)
		require.NoError(t, err)
		require.NoError(t, f.Close())
	}
	return to
}

// checkReopen opens a log in which one file may have changed, and checks that the change is reported or harmless.
func (r *bitRotFixture) checkReopen(t *testing.T, disk vfs.FS, name, what string) {
	l, found, err := partition.Open(disk, dir, r.cfg)
	require.NoError(t, err, what)
	defer l.Close()
	reported := len(found.Corrupt) > 0 || found.TornBytes > 0
	same := r.servesExpected(t, l, what)
	require.True(t, same || reported || isLog(name) && l.LogEndOffset() == r.end, "%s: %v", what, found)
	require.True(t, !same || !isLog(name), "%s: the damage was not detected", what)
	if same {
		require.Equal(t, r.epochs, l.Epochs(), what)
		require.Equal(t, r.producers, partition.ProducerStates(l), what)
	}
}
