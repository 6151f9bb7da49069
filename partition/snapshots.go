package partition

import (
	"errors"
	"io/fs"
	"slices"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition/segment"
)

// keptSnapshots is how many snapshots are kept: the newest, and others in case it is damaged or a
// truncation reaches below it.
const keptSnapshots = 3

// snapshots manages the snapshot files of a log. All fields except recoveryPoint need the writer's
// lock.
type snapshots struct {
	dir           *directory
	offsets       []int64      // offsets of the existing snapshots, ascending
	distrusted    bool         // Distrust was called, so no more snapshots are written
	recoveryPoint atomic.Int64 // offset of the newest one; 0: none

	// The producers and the offset of the newest snapshot without the extension, which is how Kafka writes
	// them. Only recovery uses these fields.
	kafkaProducers map[int64]*producer
	kafkaOffset    int64
}

// removeFrom durably removes the snapshots at an offset and above.
func (x *snapshots) removeFrom(from int64) error {
	keep, _ := slices.BinarySearch(x.offsets, from)
	for _, at := range slices.Backward(x.offsets[keep:]) {
		if err := x.remove(at); err != nil {
			return err
		}
	}
	x.offsets = x.offsets[:keep:keep]
	if x.recoveryPoint.Load() >= from {
		x.recoveryPoint.Store(0)
	}
	return x.dir.fs.SyncDir(x.dir.path)
}

func (x *snapshots) remove(at int64) error {
	err := x.dir.fs.Remove(segment.FileName(x.dir.path, at, segment.SnapshotSuffix))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// removeOld removes all but the newest ones. The next sync of the directory makes that
// durable.
func (x *snapshots) removeOld() error {
	for len(x.offsets) > keptSnapshots {
		if err := x.remove(x.offsets[0]); err != nil {
			return x.dir.fail("remove a snapshot", err)
		}
		x.offsets = x.offsets[1:]
		x.dir.entriesChanged.Store(true)
	}
	return nil
}

// newest returns the newest valid extended snapshot with an offset between from and upTo, inclusive.
// Its offset is 0 if there is none.
func (x *snapshots) newest(from, upTo int64) (s snapshot, at int64, err error) {
	for _, at := range slices.Backward(x.offsets) {
		if at < from || at > upTo {
			continue
		}
		b, err := readFile(x.dir.fs, segment.FileName(x.dir.path, at, segment.SnapshotSuffix))
		if err != nil {
			return s, 0, err
		}
		s, ok := decodeSnapshot(b, at)
		if ok && s.extended {
			return s, at, nil
		}
		if ok && x.kafkaProducers == nil {
			x.kafkaProducers, x.kafkaOffset = s.producers, at
		}
	}
	return s, 0, nil
}

// write writes a snapshot at an offset, which becomes the recovery point.
func (x *snapshots) write(at int64, s snapshot) error {
	if err := vfs.WriteFileSynced(x.dir.fs, segment.FileName(x.dir.path, at, segment.SnapshotSuffix), encodeSnapshot(s)); err != nil {
		return err
	}
	if i, found := slices.BinarySearch(x.offsets, at); !found {
		x.offsets = slices.Insert(x.offsets, i, at)
	}
	x.recoveryPoint.Store(at)
	return nil
}
