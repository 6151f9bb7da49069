package partition

import (
	"errors"
	"slices"
	"syscall"

	"github.com/brokersim/brokersim/internal/errno"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// Recovery says what Open found.
type Recovery struct {
	LogStartOffset, LogEndOffset int64
	// TornBytes is how many bytes were cut off the end: an append that a crash left unfinished.
	// It was never acknowledged, if only the process crashed.
	TornBytes int64
	// Garbled is true if what was cut off began with a batch that is complete but wrong. A power
	// loss can cause that, an append that its process left unfinished cannot.
	Garbled bool
	// Missing is how many offsets are missing at the front of the log, according to its
	// checkpoint of the epochs: they were in segments that nobody removed on purpose. Every Open
	// says so until Reset or AcceptStart.
	Missing int64
	// Corrupt is not empty if the log was damaged in a way that no unfinished append explains:
	// something valid follows the damage, a file is missing, or the log was once durable beyond
	// its end. The log now ends before the damage; the rest, committed records perhaps, is gone
	// from here. There is at most one entry.
	Corrupt []*segment.CorruptError
}

// A recovery rebuilds a log's state from its files. Below the recovery point, the offset of the
// newest snapshot that proves something, it only compares the segments with what the snapshot
// says; above, it reads and checks every batch. If that shows something that an earlier decision
// did not know of, everything is read again by another attempt, which knows it.
//
// For each segment, compareWithSnapshot (recover_snapshot.go) says where to begin, readBatches
// (recover_batches.go) how far the batches are good, and reportDamage (recover_damage.go) what it
// means that others follow. At the end, reconciledEpochs (recover_epochs.go) decides about the epochs.
//
// A recovery is what all attempts know.
type recovery struct {
	dir           *directory
	snapshots     *snapshots
	indexInterval int
	gaps          bool        // offsets may be missing between batches
	bases         []int64     // of the segments that there are
	aborted       []int64     // of those that have a .txnindex file
	checkpoint    epochStarts // as the file has them
	stream        segment.Reader

	// What an attempt has found out for the next one.
	unproved bool                  // the snapshots are wrong
	hole     *segment.Seal         // of the first segment that is not what the snapshot says
	altered  *segment.AlteredError // where the log ends, because what follows is not what was written
}

// An attempt is what a recovery knows of the log so far, from one reading of its segments.
type attempt struct {
	*recovery
	header [record.HeaderSize]byte // scratch

	point  int64    // recovery point; 0: everything is read
	proof  snapshot // the snapshot at point
	sealed int      // how many segments of the proof were found so far

	next      int64 // offset that the next batch must have
	epochs    epochStarts
	producers producers
	segments  []*segment.Segment
	found     Recovery
}

// recover reads the log from its files, cuts off what cannot be kept and publishes the rest.
func (l *Log) recover() (Recovery, error) {
	names, err := l.dir.list()
	if err != nil {
		return Recovery{}, l.dir.storage("make the directory", err)
	}
	if err := l.dir.checkTopicID(l.cfg.Load().TopicID); err != nil {
		return Recovery{}, err
	}
	if slices.Contains(names, gapFile) {
		err = l.gaps.read()
	}
	if err == nil {
		err = l.epochs.read()
	}
	if err != nil {
		return Recovery{}, err
	}
	files, err := segment.List(l.dir.fs, l.dir.path, names)
	if err != nil {
		return Recovery{}, l.dir.storage("find the segments", err)
	}
	l.snapshots.offsets = files.Snapshots
	r := &recovery{
		dir: &l.dir, snapshots: &l.snapshots, indexInterval: l.cfg.Load().IndexIntervalBytes, gaps: l.gaps.allowed.Load(),
		bases: files.Segments, aborted: files.Aborted, checkpoint: l.epochs.saved,
	}
	a, claimed, err := r.readLog()
	if err == nil {
		err = a.finish(claimed)
		// Also after a failure, so that they are closed. A pointer into a would keep all that was read.
		l.view.segments.Store(new(a.segments))
	}
	if err != nil {
		return Recovery{}, l.dir.storage("recover", err)
	}
	l.view.start.Store(a.found.LogStartOffset)
	l.view.end.Store(a.found.LogEndOffset)
	l.dir.newNames.Store(a.point == 0 || a.point < a.next)
	l.producers = a.producers
	l.transactional.Store(a.producers.stability.used())
	return a.found, l.epochs.restore(a.reconciledEpochs(l.gaps.own))
}

// readLog reads the segments, as often as it takes. claimed is the offset up to which the log was
// durable, according to a snapshot.
func (r *recovery) readLog() (a *attempt, claimed int64, err error) {
	for {
		if a, err = r.begin(); err != nil {
			return nil, 0, err
		}
		claimed = max(claimed, a.point)
		if err = a.readSegments(); err == nil {
			return a, claimed, nil
		}
		a.close()
		altered, restart := errors.AsType[*segment.AlteredError](err)
		switch {
		case errors.Is(err, errDisproved):
			r.unproved = true
		case restart:
			r.altered = altered
		default:
			return nil, 0, err
		}
	}
}

// errDisproved ends an attempt whose snapshot is wrong, or that finds damage below its recovery
// point. Nothing has been changed. The next attempt believes no snapshot.
var errDisproved = errors.New("the log is not what its snapshot says")

// readSegments takes the segments into the log, as far as they are good.
func (r *attempt) readSegments() error {
	for i, base := range r.bases {
		intact, err := r.readSegment(base, r.bases[i+1:])
		if err != nil {
			return err
		}
		if !intact {
			if err := r.removeSegments(r.bases[len(r.segments):]); err != nil {
				return err
			}
			break
		}
	}
	if r.next < r.point {
		return errDisproved
	}
	return r.learnEarlyEpochs()
}

// readSegment takes one segment into the log, as far as it is good. intact is false if the log ends
// here, whatever follows.
func (r *attempt) readSegment(base int64, following []int64) (intact bool, err error) {
	if len(r.segments) == 0 {
		r.next = base
	}
	if why := r.misplaced(base); why != "" {
		r.corrupt(segment.FileName(r.dir.path, base, segment.BatchesSuffix), 0, why)
		return false, r.doubt()
	}
	r.next = base
	s, err := segment.Open(r.dir.fs, r.dir.path, base, r.gaps)
	if err != nil {
		return false, err
	}
	r.segments = append(r.segments, s.Segment)
	size := s.Size()
	from, known, err := r.compareWithSnapshot(s)
	if err == nil {
		err = r.loadAborted(s)
	}
	if err != nil {
		return false, err
	}
	if from == 0 && (size > 0 || len(following) > 0) {
		s.Forget()
	}
	good, why, err := r.readBatches(s, from, size, known)
	if err != nil {
		return false, err
	}
	s.SetEnd(good)
	if r.hole != nil && r.hole.Base == base && r.hole.End() == s.End() {
		r.hole = nil // every batch is there, so it was the snapshot that was wrong
	}
	if good == size {
		return true, s.CutMilestones(s.End())
	}
	if err := r.doubt(); err != nil {
		return false, err
	}
	if err := r.reportDamage(s.Segment, good, size, following, why); err != nil {
		return false, err
	}
	return false, s.CutRest()
}

// misplaced says why a segment cannot be the next one; "" if it can.
func (r *attempt) misplaced(base int64) string {
	switch {
	case base < r.next:
		return "it begins below the end of the segment before"
	case base > r.next && !r.gaps, r.point == 0 && r.hole != nil && base > r.hole.Base:
		return "the records before it are missing"
	}
	return ""
}

// doubt is called when something is wrong at the offset r.next. It fails if that is below the
// recovery point.
func (r *attempt) doubt() error {
	if r.next < r.point {
		return errDisproved
	}
	return nil
}

// removeSegments removes segments that lie beyond the log's end, the newest first.
func (r *attempt) removeSegments(bases []int64) error {
	for _, base := range slices.Backward(bases) {
		if err := segment.Remove(r.dir.fs, r.dir.path, base); err != nil {
			return err
		}
	}
	return r.dir.fs.SyncDir(r.dir.path)
}

// close closes the segments of an attempt that is given up.
func (r *attempt) close() {
	for _, s := range r.segments {
		s.Close()
	}
}

// finish brings the other files into line with the end that was found. claimed is the offset up to
// which the log was durable, according to a snapshot.
func (r *attempt) finish(claimed int64) error {
	for i, s := range r.segments {
		sealed := i+1 < len(r.segments)
		if sealed {
			s.FinishTimes()
		}
		err := segment.Found{Segment: s}.CompleteMilestones()
		if err == nil && sealed {
			err = s.FlushIndexes()
		}
		if err != nil && !errno.Is(err, syscall.ENOSPC) {
			return err // with a full disk, the indexes are only in memory
		}
	}
	if claimed > r.next && len(r.found.Corrupt) == 0 {
		r.reportLost(claimed)
	}
	if err := r.finishSnapshots(claimed); err != nil {
		return err
	}
	if len(r.segments) == 0 {
		s, err := segment.Create(r.dir.fs, r.dir.path, 0)
		if err != nil {
			return err
		}
		r.segments = append(r.segments, s)
	}
	r.found.LogStartOffset, r.found.LogEndOffset, r.found.Missing = r.segments[0].Base, r.next, r.missing()
	return nil
}
