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
func (ss *snapshots) removeFrom(from int64) error {
	keep, _ := slices.BinarySearch(ss.offsets, from)
	for _, at := range slices.Backward(ss.offsets[keep:]) {
		if err := ss.remove(at); err != nil {
			return err
		}
	}
	ss.offsets = ss.offsets[:keep:keep]
	if ss.recoveryPoint.Load() >= from {
		ss.recoveryPoint.Store(0)
	}
	return ss.dir.fs.SyncDir(ss.dir.path)
}

func (ss *snapshots) remove(at int64) error {
	err := ss.dir.fs.Remove(segment.FileName(ss.dir.path, at, segment.SnapshotSuffix))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// removeOld removes all but the newest ones. The next sync of the directory makes that
// durable.
func (ss *snapshots) removeOld() error {
	for len(ss.offsets) > keptSnapshots {
		if err := ss.remove(ss.offsets[0]); err != nil {
			return ss.dir.fail("remove a snapshot", err)
		}
		ss.offsets = ss.offsets[1:]
		ss.dir.entriesChanged.Store(true)
	}
	return nil
}

// newest returns the newest valid extended snapshot with an offset between from and upTo, inclusive.
// Its offset is 0 if there is none.
func (ss *snapshots) newest(from, upTo int64) (s snapshot, at int64, err error) {
	for _, at := range slices.Backward(ss.offsets) {
		if at < from || at > upTo {
			continue
		}
		b, err := readFile(ss.dir.fs, segment.FileName(ss.dir.path, at, segment.SnapshotSuffix))
		if err != nil {
			return s, 0, err
		}
		s, ok := decodeSnapshot(b, at)
		if ok && s.extended {
			return s, at, nil
		}
		if ok && ss.kafkaProducers == nil {
			ss.kafkaProducers, ss.kafkaOffset = s.producers, at
		}
	}
	return s, 0, nil
}

// write writes a snapshot at an offset, which becomes the recovery point.
func (ss *snapshots) write(at int64, s snapshot) error {
	if err := vfs.WriteFileSynced(ss.dir.fs, segment.FileName(ss.dir.path, at, segment.SnapshotSuffix), encodeSnapshot(s)); err != nil {
		return err
	}
	if i, found := slices.BinarySearch(ss.offsets, at); !found {
		ss.offsets = slices.Insert(ss.offsets, i, at)
	}
	ss.recoveryPoint.Store(at)
	return nil
}
