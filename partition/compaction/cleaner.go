// Package compaction, which tests need not import, removes from a log's segments the records that a later one with the
// same key makes obsolete. It needs only the log's sealed segments and a callback that replaces them. Package partition
// decides when and how a compaction may change the log.
package compaction

import (
	"time"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// Result says what a compaction has done. Records and bytes are those of the segments that it
// rewrote; a segment in which nothing is obsolete stays as it is.
type Result struct {
	From, To                     int64 // the offset range that was cleaned; the next compaction begins at To
	RecordsBefore, RecordsAfter  int64
	BytesBefore, BytesAfter      int64
	SegmentsBefore, SegmentsLeft int
}

// A Cleaner compacts segments. It holds the memory that this takes, which is reused from log to log.
// It starts no goroutine, and may be used by one goroutine at a time.
type Cleaner struct {
	keys   *keyMap
	in     segment.Reader
	out    []byte // what is written to a segment's replacement
	filter filter
}

// New returns a Cleaner whose key map takes at most mapBytes bytes. Each key takes 24 bytes, and a quarter
// of the map stays unused. The memory is allocated on demand.
func New(mapBytes int64) *Cleaner { return &Cleaner{keys: newKeyMap(mapBytes)} }

const (
	ioBytes                = 1 << 20 // how much is written at once
	maxRetainedBufferBytes = 4 << 20 // a larger buffer is released after use
)

// A Job is what is to be compacted, and how.
type Job struct {
	Segments []*segment.Segment           // sealed, oldest first
	Dirty    int64                        // the first offset that has not been compacted yet
	End      int64                        // where the segments end; every transaction that begins below is decided
	Aborted  []segment.AbortedTransaction // the aborted transactions that begin below End, in the order of their markers

	Now             time.Time
	DeleteRetention time.Duration  // how long tombstones stay once older values are gone
	Stay            map[int64]bool // last offsets of the batches that must be kept to preserve producer state
	Unsettled       map[int64]bool // producers whose last batch and last marker in Segments stay as well
	KeepMarkers     bool           // all markers stay as they are
	Limits          *segment.Limits
	IndexInterval   int // index.interval.bytes

	// Replace replaces the old segments with fresh. If it fails, it disposes of fresh.
	Replace func(old []*segment.Segment, fresh segment.Replacement) error
	// Contradict returns why a batch cannot be the one that the log wrote at its offset, or "" if it can.
	Contradict func(record.Batch) string
	// Check is called repeatedly during the compaction. If it returns an error, the compaction stops.
	Check func() error
}

// A run is one job of a Cleaner.
type run struct {
	*Cleaner
	job  *Job
	done Result
}

// Run performs a job. It reads the keys from Dirty on, as many as fit into the key map, and drops what
// they make obsolete in all segments. If there is an error, Result.To stays at Dirty, though some
// segments may be new.
func (c *Cleaner) Run(job *Job) (Result, error) {
	defer c.release()
	c.keys.clear()
	c.filter = filter{
		keys:         c.keys,
		now:          job.Now.UnixMilli(),
		horizon:      record.AddMillis(job.Now.UnixMilli(), job.DeleteRetention.Milliseconds()),
		epoch:        -1,
		keep:         job.Stay,
		keepMarkers:  job.KeepMarkers,
		transactions: newTransactions(job.Aborted),
		decoder:      c.filter.decoder,
		records:      c.filter.records,
	}
	r := run{Cleaner: c, job: job, done: Result{From: job.Dirty, To: job.Dirty}}
	if err := r.rewriteAll(); err != nil {
		return r.done, err
	}
	r.done.To = c.filter.mapped
	return r.done, nil
}

// release frees the large buffers after a job.
func (c *Cleaner) release() {
	c.keys.clear()
	c.filter.keep, c.filter.transactions = nil, transactions{}
	c.in.Begin(nil)
	for _, b := range []*[]byte{&c.out, &c.filter.records} {
		if cap(*b) > maxRetainedBufferBytes {
			*b = nil
		}
	}
}

// rewriteAll maps the keys, and rewrites the segments in which something changes.
func (r *run) rewriteAll() (err error) {
	if err := r.keepUnsettled(); err != nil {
		return err
	}
	if r.filter.mapped, err = r.mapKeys(); err != nil {
		return err
	}
	for _, g := range groupSegments(r.job.Segments[:segment.CountBelow(r.job.Segments, r.filter.mapped)], r.job.End, r.job.Limits) {
		if same, err := r.needsNoRewrite(g); err != nil {
			return err
		} else if same {
			continue
		}
		fresh, err := r.rewrite(g)
		if err != nil {
			return err
		}
		if err := r.job.Replace(g, fresh); err != nil {
			return err
		}
		r.done.SegmentsBefore += len(g)
		r.done.SegmentsLeft++
	}
	return nil
}

// keepUnsettled marks the last batch and the last marker of each producer in Job.Unsettled to be kept. If there
// are such producers, it reads all segments.
func (r *run) keepUnsettled() error {
	if len(r.job.Unsettled) == 0 {
		return nil
	}
	type kind struct {
		producer int64
		marker   bool
	}
	last := map[kind]int64{}
	for _, s := range r.job.Segments {
		err := r.batches(s, 0, func(b record.Batch, _ int64) error {
			if r.job.Unsettled[b.ProducerID()] {
				last[kind{b.ProducerID(), b.Control()}] = b.LastOffset()
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, offset := range last {
		r.filter.keep[offset] = true
	}
	return nil
}

// mapKeys puts the keys of the dirty records into the map, and returns the offset up
// to which there was room.
func (r *run) mapKeys() (mapped int64, err error) {
	mapped = r.job.End
	for _, s := range segment.From(r.job.Segments, r.job.Dirty) {
		sc := s.ScanFrom(r.job.Dirty, nil, false)
		if err := sc.Err(); err != nil {
			return 0, err
		}
		err = r.batches(s, sc.Pos, func(b record.Batch, at int64) (err error) {
			if mapped == r.job.End {
				mapped, err = r.filter.mapBatch(b, r.job.Dirty, r.job.End)
			}
			return s.WithPosition(err, at)
		})
		if err != nil || mapped < r.job.End {
			return mapped, err
		}
	}
	return mapped, nil
}
