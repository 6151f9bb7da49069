package partition

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/segment"
)

// A countedFile calls read before each of its reads.
type countedFile struct {
	vfs.File
	read func()
}

func (f countedFile) ReadAt(b []byte, at int64) (int, error) {
	f.read()
	return f.File.ReadAt(b, at)
}

// A reader that begins while segments are being removed sees a half-updated view. It must retry until the
// update is complete, and not report the log as damaged.
func TestRead_RetriesDuringViewChange(t *testing.T) {
	l, _, err := Open(vfs.NewMem(1), "orders-0", Config{SegmentBytes: 100})
	require.NoError(t, err)
	defer l.Close()
	_, err = l.AppendAsFollower(append(batchtest.At(0, 0, "a"), batchtest.At(1, 0, "b")...), 0)
	require.NoError(t, err)
	kept := l.view.list()[1:]
	require.Len(t, kept, 1)

	l.view.generation.Add(1)
	l.view.segments.Store(&kept) // the first half
	reads := 0
	kept[0].File = countedFile{kept[0].File, func() {
		if reads++; reads == 50 {
			l.view.start.Store(1)
			l.view.generation.Add(1)
		}
	}}
	_, err = l.Read(nil, 0, 2, 1000, true)
	require.ErrorIs(t, err, metadata.ErrOffsetOutOfRange)

	l.view.generation.Add(1)
	searches := int64(0)
	found, err := l.view.searchConsistently(func() (segment.TimedOffset, error) {
		if searches++; searches == 2 {
			l.view.generation.Add(1)
		}
		return segment.TimedOffset{Offset: searches}, nil
	})
	require.NoError(t, err)
	require.EqualValues(t, 3, found.Offset)
}

func TestLend_FailsDuringViewChange(t *testing.T) {
	l, _, err := Open(vfs.NewMem(1), "orders-0", Config{})
	require.NoError(t, err)
	defer l.Close()
	_, err = l.AppendAsLeader(batchtest.Sized(1, 2000), 0, time.UnixMilli(batchtest.Timestamp))
	require.NoError(t, err)
	lent := func() bool {
		_, ok := l.Lend(nil, 0, 1, 1<<20, true)
		return ok
	}
	require.True(t, lent())
	l.view.publish(func() { require.False(t, lent()) })
	require.True(t, lent())
}
