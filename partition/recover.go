package partition

import (
	"errors"
	"slices"
	"syscall"

	"github.com/brokersim/brokersim/internal/base/errno"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// Recovery says what Open found.
type Recovery struct {
	LogStartOffset, LogEndOffset int64
	// TornBytes is how many bytes were cut off the end: an append that a crash left unfinished.
	// It was never acknowledged, if only the process crashed.
	TornBytes int64
	// Garbled is true if the truncated part began with a batch that is complete but invalid. A power
	// loss can cause that, but a process crash during an append cannot.
	Garbled bool
	// Missing is how many offsets are missing at the front of the log, according to the
	// epoch checkpoint: their segments are gone, although the log did not remove them. Every Open
	// reports this until Reset or AcceptStart is called.
	Missing int64
	// Corrupt is not empty if the log was damaged in a way that no unfinished append explains:
	// something valid follows the damage, a file is missing, or the log was once durable beyond
	// its end. The log now ends before the damage, and this replica has lost the rest, which may
	// include committed records. There is at most one entry.
	Corrupt []*segment.CorruptError
}

// A recovery rebuilds a log's state from its files. It starts from the newest extended snapshot: a snapshot file that
// describes the segments as well as the producers. That snapshot's offset is the recovery point. Below it, recovery
// only compares the segments with their description. Above it, recovery reads and checks every batch. If it finds
// that an earlier decision was wrong, such as trusting the snapshot, it notes that and starts another attempt.
//
// For each segment, compareWithSnapshot (recover_snapshot.go) decides where to begin reading, readBatches
// (recover_batches.go) finds where the valid batches end, and reportDamage (recover_damage.go) classifies
// any bytes after them. At the end, reconciledEpochs (recover_epochs.go) determines the epochs.
//
// The struct holds the state that all attempts share.
type recovery struct {
	dir           *directory
	snapshots     *snapshots
	indexInterval int
	gaps          bool        // offsets may be missing between batches
	bases         []int64     // base offsets of the segments on disk
	aborted       []int64     // base offsets of the segments that have a .txnindex file
	checkpoint    epochStarts // the content of the epoch checkpoint file
	stream        segment.Reader

	// What an attempt has found out for the next one.
	snapshotsRejected bool                         // the snapshots are wrong
	firstMismatch     *segment.Checkpoint          // the checkpoint of the first segment that differs from the snapshot
	altered           *segment.HeaderMismatchError // where the log ends, because what follows is not what was written
}

// An attempt is one pass of a recovery over the segments. It holds the log state found so far.
type attempt struct {
	*recovery
	header [record.HeaderSize]byte // scratch

	recoveryPoint    int64    // 0 means that everything is read
	snapshot         snapshot // the snapshot at recoveryPoint
	checkpointsFound int      // how many of the snapshot's segments were found so far

	next      int64 // offset that the next batch must have
	epochs    epochStarts
	producers producers
	segments  []*segment.Segment
	found     Recovery
}

// recover reads the log from its files, truncates what is invalid and publishes the rest.
func (l *Log) recover() (Recovery, error) {
	names, err := l.dir.list()
	if err != nil {
		return Recovery{}, l.dir.storageError("make the directory", err)
	}
	if l.dir.created {
		err = l.dir.createTopicID(l.cfg.Load().TopicID)
	} else {
		err = l.dir.checkTopicID(l.cfg.Load().TopicID)
	}
	if err == nil && slices.Contains(names, gapFile) {
		err = l.gaps.read()
	}
	if err == nil && slices.Contains(names, epochFile) {
		err = l.epochs.read()
	}
	if err != nil {
		return Recovery{}, err
	}
	files, err := segment.List(l.dir.fs, l.dir.path, names)
	if err != nil {
		return Recovery{}, l.dir.storageError("find the segments", err)
	}
	l.snapshots.offsets = files.Snapshots
	r := &recovery{
		dir: &l.dir, snapshots: &l.snapshots, indexInterval: l.cfg.Load().IndexIntervalBytes, gaps: l.gaps.allowed.Load(),
		bases: files.Segments, aborted: files.Aborted, checkpoint: l.epochs.saved,
	}
	a, durableEnd, err := r.readLog()
	if err == nil {
		err = a.finish(durableEnd)
		// Store the segments even after a failure, so that Open closes them. Copy the slice header, because a
		// pointer into the attempt would keep all its buffers alive.
		l.view.segments.Store(new(a.segments))
	}
	if err != nil {
		return Recovery{}, l.dir.storageError("recover", err)
	}
	l.view.start.Store(a.found.LogStartOffset)
	l.view.end.Store(a.found.LogEndOffset)
	l.dir.entriesChanged.Store(a.recoveryPoint == 0 || a.recoveryPoint < a.next)
	if a.found.LogEndOffset == 0 { // also if an earlier process has created the log, and crashed
		l.dir.markNew(&l.cfg.Load().Commons.newDirectories)
	}
	l.producers = a.producers
	l.transactional.Store(a.producers.stable.hasSeenTransaction())
	return a.found, l.epochs.restore(a.reconciledEpochs(l.gaps.ownContent))
}

// readLog reads the segments, and starts new attempts until one succeeds. durableEnd is the offset up to
// which the log was durable, according to a snapshot.
func (r *recovery) readLog() (a *attempt, durableEnd int64, err error) {
	for {
		if a, err = r.begin(); err != nil {
			return nil, 0, err
		}
		durableEnd = max(durableEnd, a.recoveryPoint)
		if err = a.readSegments(); err == nil {
			return a, durableEnd, nil
		}
		a.close()
		altered, restart := errors.AsType[*segment.HeaderMismatchError](err)
		switch {
		case errors.Is(err, errSnapshotMismatch):
			r.snapshotsRejected = true
		case restart:
			r.altered = altered
		default:
			return nil, 0, err
		}
	}
}

// errSnapshotMismatch ends an attempt whose snapshot is wrong, or that finds damage below its recovery
// point. No file has been changed. The next attempt ignores all snapshots.
var errSnapshotMismatch = errors.New("the log is not what its snapshot says")

// readSegments adds the segments to the log, up to the first damage.
func (att *attempt) readSegments() error {
	for i, base := range att.bases {
		intact, err := att.readSegment(base, att.bases[i+1:])
		if err != nil {
			return err
		}
		if !intact {
			if err := att.removeSegments(att.bases[len(att.segments):]); err != nil {
				return err
			}
			break
		}
	}
	if att.next < att.recoveryPoint {
		return errSnapshotMismatch
	}
	return att.rebuildEarlyEpochs()
}

// readSegment adds the valid part of one segment to the log. intact is false if the log ends
// here, whatever follows.
func (att *attempt) readSegment(base int64, following []int64) (intact bool, err error) {
	if len(att.segments) == 0 {
		att.next = base
	}
	if why := att.checkSegmentBase(base); why != "" {
		att.reportCorruption(segment.FileName(att.dir.path, base, segment.BatchesSuffix), 0, why)
		return false, att.failIfBelowRecoveryPoint()
	}
	att.next = base
	s, err := segment.Open(att.dir.fs, att.dir.path, base, att.gaps)
	if err != nil {
		return false, err
	}
	att.segments = append(att.segments, s.Segment)
	size := s.Size()
	from, known, err := att.compareWithSnapshot(s)
	if err == nil {
		err = att.loadAborted(s)
	}
	if err != nil {
		return false, err
	}
	if from == 0 && (size > 0 || len(following) > 0) {
		s.Forget()
	}
	good, why, err := att.readBatches(s, from, size, known)
	if err != nil {
		return false, err
	}
	s.SetEnd(good)
	if att.firstMismatch != nil && att.firstMismatch.Base == base && att.firstMismatch.End() == s.End() {
		att.firstMismatch = nil // every batch is there, so it was the snapshot that was wrong
	}
	if good == size {
		return true, s.CutHeaderChecksums(s.End())
	}
	if err := att.failIfBelowRecoveryPoint(); err != nil {
		return false, err
	}
	if err := att.reportDamage(s.Segment, good, size, following, why); err != nil {
		return false, err
	}
	return false, s.CutRest()
}

// checkSegmentBase returns why a segment at base cannot be the next one, or "" if it can.
func (att *attempt) checkSegmentBase(base int64) string {
	switch {
	case base < att.next:
		return "it begins below the end of the segment before"
	case base > att.next && !att.gaps, att.recoveryPoint == 0 && att.firstMismatch != nil && base > att.firstMismatch.Base:
		return "the records before it are missing"
	}
	return ""
}

// failIfBelowRecoveryPoint is called when there is damage at the offset att.next. It returns
// errSnapshotMismatch if that offset is below the recovery point.
func (att *attempt) failIfBelowRecoveryPoint() error {
	if att.next < att.recoveryPoint {
		return errSnapshotMismatch
	}
	return nil
}

// removeSegments removes segments that lie beyond the log's end, the newest first.
func (att *attempt) removeSegments(bases []int64) error {
	for _, base := range slices.Backward(bases) {
		if err := segment.Remove(att.dir.fs, att.dir.path, base); err != nil {
			return err
		}
	}
	return att.dir.fs.SyncDir(att.dir.path)
}

// close closes the segments of an abandoned attempt.
func (att *attempt) close() {
	for _, s := range att.segments {
		s.Close()
	}
}

// finish updates the indexes and snapshots to match the log end that was found. durableEnd is the offset
// up to which the log was durable, according to a snapshot.
func (att *attempt) finish(durableEnd int64) error {
	for i, s := range att.segments {
		sealed := i+1 < len(att.segments)
		if sealed {
			s.FinishTimes()
		}
		err := segment.Unchecked{Segment: s}.CompleteHeaderChecksums()
		if err == nil && sealed {
			err = s.FlushIndexes()
		}
		if err != nil && !errno.Is(err, syscall.ENOSPC) {
			return err // ENOSPC is tolerated: on a full disk the indexes stay in memory only
		}
	}
	if durableEnd > att.next && len(att.found.Corrupt) == 0 {
		att.reportLost(durableEnd)
	}
	if err := att.finishSnapshots(durableEnd); err != nil {
		return err
	}
	if len(att.segments) == 0 {
		s, err := segment.Create(att.dir.fs, att.dir.path, 0)
		if err != nil {
			return err
		}
		att.segments = append(att.segments, s)
	}
	att.found.LogStartOffset, att.found.LogEndOffset, att.found.Missing = att.segments[0].Base, att.next, att.missingOffsets()
	return nil
}
