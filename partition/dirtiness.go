package partition

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/partition/segment"
)

// Compaction says how a log is to be compacted (KIP-58).
type Compaction struct {
	FirstDirty int64 // where the last compaction ended; a value outside the log means the log start
	Committed  int64 // the high watermark; compaction stops at the corresponding last stable offset

	DeleteRetention time.Duration // delete.retention.ms: how long tombstones stay once older values are gone
	MinLag          time.Duration // min.compaction.lag.ms: how old the newest record of a segment must be
	MaxLag          time.Duration // max.compaction.lag.ms: the age at which a segment is due at any ratio (KIP-354)

	// KeepMarkers keeps all transaction markers, because another replica may have a transaction's records but
	// not its marker. If this log dropped the marker, that replica would never learn how the transaction ended.
	KeepMarkers bool

	// Check, if not nil, is called repeatedly during the compaction. If it returns an error, the
	// compaction stops.
	Check func() error
}

// Dirtiness says how much there is to compact in a log.
type Dirtiness struct {
	FirstDirty  int64 // everything below is compacted
	End         int64 // base offset of the first segment that may not be compacted yet
	Clean, Dirt int64 // bytes of the segments below FirstDirty, and of those from there to End
	Overdue     bool  // something has been uncompacted for longer than max.compaction.lag.ms
}

// Ratio returns the dirty fraction of the cleanable bytes, from 0 to 1.
func (d Dirtiness) Ratio() float64 {
	if d.Dirt == 0 {
		return 0
	}
	return float64(d.Dirt) / float64(d.Clean+d.Dirt)
}

// Due reports whether the log should be compacted: because more than
// min.cleanable.dirty.ratio of it is dirty, or it has waited for too long.
func (d Dirtiness) Due(minRatio float64) bool {
	return d.Dirt > 0 && (d.Overdue || d.Ratio() > minRatio)
}

// Dirtiness returns how much of the log could be compacted now.
func (l *Log) Dirtiness(now time.Time, how Compaction) Dirtiness {
	defer l.logEnd.lockWriter()()
	d, _ := l.dirtiness(now, how)
	return d
}

// dirtiness implements Dirtiness, and also returns the segments that begin below End. The caller holds
// the writer's lock.
func (l *Log) dirtiness(now time.Time, how Compaction) (Dirtiness, []*segment.Segment) {
	segments := l.view.list()
	d := Dirtiness{FirstDirty: how.FirstDirty}
	if start := l.view.start.Load(); d.FirstDirty < start || d.FirstDirty > l.view.end.Load() {
		d.FirstDirty = start
	}
	sealed := segments[:len(segments)-1] // the active one is never compacted
	first := len(segments) - len(segment.From(segments, d.FirstDirty))
	n, stable := first, l.LastStableOffset(how.Committed)
	for n < len(sealed) && segments[n+1].Base <= stable && !sealed[n].HasYounger(now, how.MinLag) {
		n++
	}
	for i, s := range sealed {
		d.Overdue = d.Overdue || i >= first && s.Age(now) > how.MaxLag && how.MaxLag > 0
		switch {
		case i < first:
			d.Clean += s.Size()
		case i < n:
			d.Dirt += s.Size()
		}
	}
	d.End = segments[n].Base
	return d, slices.Clip(segments[:n])
}
