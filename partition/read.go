package partition

import (
	"fmt"
	"sync"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

var windows = sync.Pool{New: func() any { return new([segment.ScanWindowBytes]byte) }}

// Read appends to buf the batches that hold the offsets from `from` on and end at or below limit,
// which is exclusive: a high watermark or the log end offset. Batches are always
// whole, so the first one may begin below from. They take no more than maxBytes, but with
// atLeastOne the first one is returned whatever its size.
//
// It fails with ErrOffsetOutOfRange if from is below the log start or above the log end, and with
// a CorruptError rather than return damaged bytes. Reading at the limit returns nothing. If there
// is an error, buf is returned as it was.
func (l *Log) Read(buf []byte, from, limit int64, maxBytes int, atLeastOne bool) ([]byte, error) {
	for {
		generation := l.view.generation.Load()
		out, err := l.read(buf, from, limit, maxBytes, atLeastOne)
		if l.view.changed(generation) {
			continue // part of what was read may have been removed meanwhile
		}
		if err != nil {
			return buf, err
		}
		return out, nil
	}
}

// Lend is a zero-copy Read. It appends to spans the batches that Read would return, if they are
// in memory, as a leader's newest batches are. The last user of a span calls GiveBack. ok is false
// if the batches are not in memory, if they are so small that copying is cheaper, or if Read would fail.
// The caller then has to use Read.
func (l *Log) Lend(spans []slab.Span, from, limit int64, maxBytes int, atLeastOne bool) (lent []slab.Span, ok bool) {
	generation := l.view.generation.Load()
	end := l.view.end.Load()
	if from < l.view.start.Load() || from > end {
		return spans, false
	}
	r := readRequest{from: from, limit: min(limit, end), end: end, bytesLeft: maxBytes, atLeastOne: atLeastOne}
	lent, ok = l.logEnd.tail.lend(spans, &r)
	if !ok || l.view.changed(generation) {
		return spans, false
	}
	return lent, true
}

func (l *Log) read(buf []byte, from, limit int64, maxBytes int, atLeastOne bool) ([]byte, error) {
	start, end := l.view.start.Load(), l.view.end.Load()
	if from < start || from > end {
		return nil, l.dir.reject(metadata.ErrOffsetOutOfRange, "offset %d is not in %d to %d", from, start, end)
	}
	r := readRequest{from: from, limit: min(limit, end), end: end, bytesLeft: maxBytes, atLeastOne: atLeastOne, gaps: l.gaps.allowed.Load(), epochs: l.epochs.load()}
	if out, ok := l.logEnd.tail.read(buf, &r); ok {
		return out, nil
	}
	filled, segments := len(buf), l.view.from(from)
	for _, s := range segments {
		if r.from >= r.limit {
			break
		}
		out, more, err := r.segment(buf, s)
		if err != nil && len(buf) == filled {
			return nil, l.dir.readError(err)
		}
		if err != nil || !more {
			return out, nil // return the good batches; any damage is reported by the read that starts there
		}
		buf = out
	}
	if r.from < r.limit && len(buf) == filled && !r.gaps {
		last := segments[len(segments)-1]
		return nil, last.Corrupt(last.Size(), fmt.Sprintf("there is nothing from offset %d on", r.from))
	}
	return buf, nil
}

// A readRequest is the remaining part of a read. It is passed on from one segment to the next.
type readRequest struct {
	from, limit int64
	end         int64 // the log end offset
	bytesLeft   int   // bytes that may still be returned
	atLeastOne  bool  // the next batch is returned, however large
	gaps        bool  // the next batch may begin above from
	epochs      epochStarts
}

// segment appends the requested batches that s holds to buf. more is true if it read everything up to
// the segment's end, so that the next segment may have more. If it fails, the content of buf is
// unchanged.
func (r *readRequest) segment(buf []byte, s *segment.Segment) (out []byte, more bool, err error) {
	window := windows.Get().(*[segment.ScanWindowBytes]byte)
	defer windows.Put(window)
	sc := s.ScanFrom(r.from, window[:], !r.gaps)
	if err := sc.Err(); err != nil {
		return buf, false, err
	}
	at, size := sc.Pos, sc.End.Position()
	stop := size
	if p, ok := s.Ceiling(r.limit); ok {
		stop = min(stop, p)
	}
	n := min(int64(r.bytesLeft), stop-at)
	if r.atLeastOne {
		n = max(n, min(record.HeaderSize, stop-at))
	}
	if n < record.HeaderSize {
		return buf, at >= size, sc.CheckSeen()
	}
	if buf, err = s.Read(buf, at, n); err != nil {
		return buf, false, err
	}
	if first := record.Batch(buf[len(buf)-int(n):]); r.atLeastOne && first.HeaderFault() == "" && first.Size() > n && first.Size() <= stop-at {
		rest := first.Size() - n
		if buf, err = s.Read(buf, at+n, rest); err != nil {
			return buf[:len(buf)-int(n)], false, err
		}
		n += rest
	}
	taken, err := r.wantedBytes(buf[len(buf)-int(n):], &sc)
	if err == nil {
		err = sc.CheckSeen()
	}
	if err != nil {
		taken = int(max(0, min(sc.Checked-at, int64(taken))))
	}
	buf = buf[:len(buf)-int(n)+taken]
	if err != nil && taken == 0 {
		return buf, false, err
	}
	return buf, err == nil && at+int64(taken) == size, nil
}

// wantedBytes returns how many bytes at the front of chunk are whole batches that belong to the request.
// chunk was read at the scanner's position.
func (r *readRequest) wantedBytes(chunk []byte, sc *segment.Scanner) (taken int, err error) {
	for len(chunk)-taken >= record.HeaderSize {
		b := record.Batch(chunk[taken:])
		if err := sc.Check(b); err != nil {
			return taken, err
		}
		if b.NextOffset() <= r.from || b.BaseOffset() > r.from && !r.gaps {
			return taken, sc.Corrupt("its offset is not the next one")
		}
		if b.BaseOffset() < r.end && b.NextOffset() > r.end {
			return taken, sc.Corrupt("its offsets extend past the end of the log")
		}
		if b.NextOffset() > r.limit || b.Size() > int64(len(b)) {
			return taken, nil
		}
		b = b[:b.Size()]
		if b.Checksum() != b.CRC() {
			return taken, sc.Corrupt("its checksum is wrong")
		}
		if why := r.epochs.checkEpoch(b); why != "" {
			return taken, sc.Corrupt(why)
		}
		if err := sc.Pass(b); err != nil {
			return taken, err
		}
		taken += len(b)
		r.from, r.bytesLeft, r.atLeastOne = b.NextOffset(), r.bytesLeft-len(b), false
	}
	return taken, nil
}
