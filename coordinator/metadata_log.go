package coordinator

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/metadata"
)

// Limits on the part of the metadata log that a node keeps for brokers.
const (
	metadataLogEntries = 4096
	metadataLogBytes   = 8 << 20
)

// metadataLog is the part of the metadata log that one node can serve to brokers: the newest image, and the newest
// few thousand entries that led to it. It is safe for concurrent use.
type metadataLog struct {
	mu      sync.Mutex
	image   *metadata.Image
	entries []entry // sorted by offset; gaps are legal
	bytes   int
	first   int64         // entries has every change from this offset on
	newest  int64         // offset of the newest change; 0 before the first
	term    int32         // the term in which newest was committed
	changed chan struct{} // closed and replaced to wake the waiting readers

	// topicsChanged is the offset of the newest change that created, deleted or extended a topic. It is set before
	// that change is published.
	topicsChanged atomic.Int64

	snapMu sync.Mutex
	snaps  []imageSnapshot // the newest few snapshots whose ids were sent to brokers
}

// An entry is one committed change, encoded as a record batch.
type entry struct {
	offset int64
	batch  []byte
}

// An imageSnapshot is an encoded image. It holds every change below end.
type imageSnapshot struct {
	end   int64
	term  int32
	bytes []byte
}

func newMetadataLog(im *metadata.Image) *metadataLog {
	return &metadataLog{image: im, changed: make(chan struct{})}
}

// publish appends a change and wakes the waiting readers.
func (l *metadataLog) publish(im *metadata.Image, term int32, offset int64, batch []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.image = im
	l.entries = append(l.entries, entry{offset, batch})
	l.bytes += len(batch)
	l.newest, l.term = offset, term
	l.trimLocked()
	l.wakeLocked()
}

func (l *metadataLog) trimLocked() {
	n := max(len(l.entries)-metadataLogEntries, 0)
	for _, e := range l.entries[:n] {
		l.bytes -= len(e.batch)
	}
	for n < len(l.entries)-1 && l.bytes > metadataLogBytes {
		l.bytes -= len(l.entries[n].batch)
		n++
	}
	if n == 0 {
		return
	}
	l.first = l.entries[n-1].offset + 1
	clear(l.entries[:n])
	l.entries = l.entries[n:] // append moves the slice to a new array from time to time
}

// reset discards all entries and restarts the log from an image that was restored from a snapshot.
func (l *metadataLog) reset(im *metadata.Image, term int32) {
	l.mu.Lock()
	l.image, l.entries, l.bytes = im, nil, 0
	l.first, l.newest, l.term = im.Offset()+1, im.Offset(), term
	l.wakeLocked()
	l.mu.Unlock()
	l.snapMu.Lock()
	defer l.snapMu.Unlock()
	l.snaps = nil
}

// wake makes waiting readers check again.
func (l *metadataLog) wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wakeLocked()
}

func (l *metadataLog) wakeLocked() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// latest returns the newest image and the offset of its newest change.
func (l *metadataLog) latest() (im *metadata.Image, newest int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.image, l.newest
}

// watch returns the newest image, and a channel that is closed on the next change or call of wake.
func (l *metadataLog) watch() (im *metadata.Image, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.image, l.changed
}

// topicsVersion returns a number that differs between two published images if their topics or partition counts do.
func (l *metadataLog) topicsVersion(im *metadata.Image) int64 {
	return min(l.topicsChanged.Load(), im.Offset())
}

// changesTopics reports whether a delta creates, deletes or extends a topic.
func changesTopics(d metadata.Delta) bool {
	switch d.(type) {
	case metadata.TopicCreated, metadata.TopicDeleted, metadata.PartitionsCreated:
		return true
	}
	return false
}

// A readResult is the result of reading the metadata log from an offset.
type readResult struct {
	behind  bool   // the entries do not go back that far: the reader needs a snapshot
	batches []byte // whole batches
	end     int64  // the newest change's offset + 1
	start   int64  // the first offset that is still kept
	changed <-chan struct{}
}

// read returns the changes at and above from: about maxBytes of them, but at
// least one if there is any.
func (l *metadataLog) read(from int64, maxBytes int) readResult {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := readResult{end: l.newest + 1, start: l.first, changed: l.changed}
	if from < l.first {
		r.behind = true
		return r
	}
	at, _ := slices.BinarySearchFunc(l.entries, from, func(e entry, from int64) int { return int(e.offset - from) })
	for _, e := range l.entries[at:] {
		if len(r.batches) > 0 && len(r.batches)+len(e.batch) > maxBytes {
			break
		}
		r.batches = append(r.batches, e.batch...)
	}
	return r
}

// snapshot returns an encoded image from which the retained entries continue without a gap. Brokers that fetch at
// about the same time share one snapshot.
func (l *metadataLog) snapshot() imageSnapshot {
	l.mu.Lock()
	im, term, first := l.image, l.term, l.first
	l.mu.Unlock()
	l.snapMu.Lock()
	defer l.snapMu.Unlock()
	if n := len(l.snaps); n > 0 && l.snaps[n-1].end >= first {
		return l.snaps[n-1]
	}
	s := imageSnapshot{end: im.Offset() + 1, term: term, bytes: im.AppendTo(nil)}
	l.snaps = append(l.snaps, s)
	l.snaps = l.snaps[max(len(l.snaps)-2, 0):]
	return s
}

// snapshotAt returns a snapshot whose id was sent to a broker, or false if it is no longer kept.
func (l *metadataLog) snapshotAt(end int64, term int32) (imageSnapshot, bool) {
	l.snapMu.Lock()
	defer l.snapMu.Unlock()
	for _, s := range l.snaps {
		if s.end == end && s.term == term {
			return s, true
		}
	}
	return imageSnapshot{}, false
}
