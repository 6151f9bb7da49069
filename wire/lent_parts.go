package wire

import (
	"errors"
	"io"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/slab"
)

// A spanReader is a connection that hands over memory that its peer has lent. ReadSpan is like Read,
// but returns lent bytes as s, without a copy; n is 0 then.
type spanReader interface {
	ReadSpan(b []byte) (n int, s slab.Span, err error)
}

// A spanFrameReader reads from a spanReader, frame by frame.
type spanFrameReader struct {
	from spanReader
	rest slab.Span // lent bytes that are still to be returned, perhaps for the next frame
}

// next is ReadSpan, but returns no more than most bytes.
func (r *spanFrameReader) next(b []byte, most int) (n int, s slab.Span, err error) {
	if s = r.rest; s.Len() == 0 {
		n, s, err = r.from.ReadSpan(b[:min(len(b), most)])
	}
	r.rest = slab.Span{}
	if s.Len() > most {
		s, r.rest = s.Cut(0, most), s.Cut(most, s.Len())
	}
	return n, s, err
}

// Read implements [io.Reader]. It copies lent bytes.
func (r *spanFrameReader) Read(b []byte) (int, error) {
	n, s, err := r.next(b, len(b))
	n += copy(b, s.Bytes())
	s.GiveBack()
	return n, err
}

// firstRoom is how much memory a frame gets at first if most of it may be lent.
const firstRoom = 4 << 10

// The lentParts are those parts of an answer that lie in memory shared with others. They are reused
// for the next answer.
type lentParts struct {
	gaps    []gap
	spans   []slab.Span   // what belongs into the gaps, followed by records that lie in the frame itself
	records [][]slab.Span // of each partition

	// What was decoded without kmsg's help.
	response   kmsg.FetchResponse
	partitions []kmsg.FetchResponseTopicPartition // of all topics
}

// A gap is a place in a frame whose bytes are missing: they are in the spans [from, to).
type gap struct {
	at       int
	from, to int
	size     int // in bytes
}

// reset gives back what was lent, and makes room for the next answer.
func (l *lentParts) reset() {
	for _, s := range l.spans {
		s.GiveBack()
	}
	clear(l.spans)
	clear(l.records)
	l.gaps, l.spans, l.records = l.gaps[:0], l.spans[:0], l.records[:0]
}

// read is readFrame, except that it does not copy lent bytes but leaves gaps for them. It copies
// the first four bytes in any case, so there is no gap among them.
func (l *lentParts) read(r *spanFrameReader, limit int, head *[4]byte) (*[]byte, error) {
	left, err := readLength(r, limit, head[:])
	if err != nil {
		return nil, err
	}
	frame := takeBuffer(min(left, firstRoom))
	for left > 0 {
		if len(*frame) == cap(*frame) {
			frame = larger(frame, left)
		}
		n, s, err := r.next((*frame)[len(*frame):cap(*frame)], left)
		*frame = (*frame)[:len(*frame)+n]
		if len(*frame) < 4 {
			*frame = append(*frame, s.Bytes()...)
		} else {
			l.lend(len(*frame), s)
		}
		if left -= n + s.Len(); err != nil && left > 0 {
			giveBuffer(frame)
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return nil, err
		}
	}
	return frame, nil
}

// larger moves a frame into a larger buffer. left bytes are still to come: there is room for all of
// them if the pools have such a buffer, otherwise for as many again as it has.
func larger(frame *[]byte, left int) *[]byte {
	have := len(*frame)
	if have == 0 {
		left = min(left, firstRoom)
	}
	b := takeBuffer(have + left)
	if cap(*b) <= have {
		*b = make([]byte, 0, roomFor(have+min(left, max(have, frameStep))))
	}
	*b = append(*b, *frame...)
	giveBuffer(frame)
	return b
}

// lend notes that s belongs at a place in the frame, after what was lent for that place before.
func (l *lentParts) lend(at int, s slab.Span) {
	if s.Len() == 0 {
		return
	}
	if n := len(l.gaps); n == 0 || l.gaps[n-1].at != at {
		l.gaps = append(l.gaps, gap{at: at, from: len(l.spans), to: len(l.spans)})
	}
	g := &l.gaps[len(l.gaps)-1]
	g.size += s.Len()
	if g.to > g.from {
		if joined, ok := l.spans[g.to-1].Join(s); ok { // one span that was cut on its way
			l.spans[g.to-1] = joined
			return
		}
	}
	l.spans = append(l.spans, s)
	g.to++
}
