package segment

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/brokersim/brokersim/partition/record"
)

// A Scanner reads the headers of a segment one after the other, through a window of its file, and
// verifies each header checksum that it reaches. Results based on headers after the last verified
// checksum must not be trusted until CheckSeen has returned nil.
type Scanner struct {
	s           *Segment
	window      []byte // scratch; nil: made when it is needed
	filledBytes int    // bytes of it that are filled
	at          int64  // position of the window

	Pos     int64            // position of the next header
	sum     uint32           // checksum of the headers before Pos
	ahead   []HeaderChecksum // header checksums that the scan has not reached
	End     HeaderChecksum   // the end of the segment when the scan began
	Checked int64            // position of the last verified checksum; all headers before it are correct
	seen    int64            // no header beyond this position has been read
	dense   bool             // the caller uses only the offsets, and the log has no gaps; see oneDamagedBatch
	err     error            // why the scan has ended early
}

// Scan begins to read headers at the last header checksum at or before a position.
func (s *Segment) Scan(position int64, window []byte) Scanner {
	end := s.size.end()
	m, ahead := s.checksums.floor(min(position, end.Position()))
	return Scanner{s: s, window: window, Pos: m.Position(), sum: m.sum, ahead: ahead, End: end, Checked: m.Position()}
}

// ScanFrom looks an offset up in the index, and advances to the first batch that holds the offset or lies above
// it, or to the end. dense means that the caller uses only the offsets, and that the log has no gaps.
func (s *Segment) ScanFrom(offset int64, window []byte, dense bool) Scanner {
	sc := s.Scan(s.index.floor(offset-s.Base), window)
	sc.dense = dense
	for h := range sc.Headers() {
		if h.NextOffset() > offset {
			break
		}
	}
	return sc
}

// Headers yields the headers from the next one on, each valid until the following one. It ends at one
// that is wrong, and CheckSeen then says why.
func (sc *Scanner) Headers() iter.Seq[record.Batch] {
	return func(yield func(record.Batch) bool) {
		for sc.err == nil && sc.Pos < sc.End.Position() {
			h, err := sc.next()
			if err == nil {
				if !yield(h) {
					return
				}
				err = sc.Pass(h)
			}
			sc.err = err
		}
	}
}

// Whole returns the complete batch whose header Headers has just yielded, after verifying its CRC. The batch
// is valid for as long as the header is.
func (sc *Scanner) Whole(h record.Batch) (b record.Batch, err error) {
	if i := sc.Pos - sc.at; i+h.Size() <= int64(sc.filledBytes) {
		b = sc.window[i : i+h.Size()]
	} else if b, err = sc.s.Read(nil, sc.Pos, h.Size()); err != nil {
		return nil, err
	}
	if b.Checksum() != b.CRC() {
		return nil, sc.Corrupt("its checksum is wrong")
	}
	return b, nil
}

// next returns the next header. There must be one.
func (sc *Scanner) next() (record.Batch, error) {
	if sc.window == nil {
		sc.window = make([]byte, ScanWindowBytes)
	}
	if sc.Pos < sc.at || sc.Pos+record.HeaderSize > sc.at+int64(sc.filledBytes) {
		n := int(min(int64(len(sc.window)), sc.End.Position()-sc.Pos))
		if err := sc.s.ReadFull(sc.window[:n], sc.Pos); err != nil {
			return nil, err
		}
		sc.at, sc.filledBytes = sc.Pos, n
	}
	i := int(sc.Pos - sc.at)
	b := record.Batch(sc.window[i:min(i+record.HeaderSize, sc.filledBytes)])
	return b, sc.Check(b)
}

// Check returns what is wrong with the next header, as far as the header itself tells.
func (sc *Scanner) Check(h record.Batch) error {
	sc.seen = sc.Pos + 1
	if why := h.FaultIn(sc.End.Position() - sc.Pos); why != "" {
		return sc.Corrupt(why)
	}
	return nil
}

// Pass advances to the header after h. When it reaches a header checksum, it fails if any header since the
// previous checksum has changed.
func (sc *Scanner) Pass(h record.Batch) error {
	sc.sum = addHeader(sc.sum, h)
	sc.Pos += h.Size()
	want := sc.End
	if len(sc.ahead) > 0 && sc.ahead[0].position < want.position {
		want = sc.ahead[0]
	}
	switch {
	case sc.Pos < want.Position():
		return nil
	case sc.Pos == want.Position() && (sc.sum == want.sum || sc.dense && sc.oneDamagedBatch(want.Position())):
		sc.Checked, sc.sum = sc.Pos, want.sum
		sc.ahead = sc.ahead[min(1, len(sc.ahead)):]
		return nil
	}
	return sc.s.Corrupt(sc.Checked, fmt.Sprintf("a batch header between this position and byte %d has changed since it was written", want.Position()))
}

// oneDamagedBatch reports whether a single damaged batch explains a mismatch of the header checksum:
// exactly one batch fails its own CRC, and each batch begins at the offset where the previous one
// ends. The other batches can then still be served.
func (sc *Scanner) oneDamagedBatch(to int64) bool {
	damaged, next := 0, int64(NoOffset)
	for at := sc.Checked; at < to; {
		head, err := sc.s.Read(nil, at, min(record.HeaderSize, to-at))
		if err != nil || record.Batch(head).FaultIn(to-at) != "" {
			return false
		}
		b, err := sc.s.Read(nil, at, record.Batch(head).Size())
		if err != nil || next != NoOffset && record.Batch(b).BaseOffset() != next {
			return false
		}
		if record.Batch(b).Checksum() != record.Batch(b).CRC() {
			damaged++
		}
		at, next = at+int64(len(b)), record.Batch(b).NextOffset()
	}
	return damaged == 1
}

// Err returns why the scan has ended early, nil if it has not.
func (sc *Scanner) Err() error { return sc.err }

// CheckSeen continues to the next header checksum, to verify all headers that were read. It returns
// the scan's error, if any.
func (sc *Scanner) CheckSeen() error {
	for seen := sc.seen; sc.err == nil && sc.Checked < seen; {
		h, err := sc.next()
		if err == nil {
			err = sc.Pass(h)
		}
		sc.err = err
	}
	return sc.err
}

// ReadFull fills p from the segment's file. If the file is too short for that, it is corrupt.
func (s *Segment) ReadFull(p []byte, position int64) error {
	n, err := s.File.ReadAt(p, position)
	if n == len(p) {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		return s.Corrupt(position+int64(n), "the file is shorter than what was written to it")
	}
	return err
}

// Corrupt returns a CorruptError for the batch at the scanner's position.
func (sc *Scanner) Corrupt(why string) error { return sc.s.Corrupt(sc.Pos, why) }

func (s *Segment) Corrupt(position int64, why string) *CorruptError {
	return &CorruptError{File: s.Name, Offset: position, Why: why}
}

// WithPosition adds the position to a record.InvalidReason, which becomes a CorruptError. Other errors stay as
// they are.
func (s *Segment) WithPosition(err error, at int64) error {
	if why, ok := errors.AsType[record.InvalidReason](err); ok {
		return s.Corrupt(at, string(why))
	}
	return err
}

// Read appends n bytes of the segment, from position at on, to buf.
func (s *Segment) Read(buf []byte, at, n int64) ([]byte, error) {
	filled := len(buf)
	buf = slices.Grow(buf, int(n))[:filled+int(n)]
	if err := s.ReadFull(buf[filled:], at); err != nil {
		return buf[:filled], err
	}
	return buf, nil
}

// ScanWindowBytes is how many bytes of a file are read at once in search of an offset.
const ScanWindowBytes = 4 << 10

// LastEpoch returns the epoch of the last batch; -1 if there is no batch.
func (s *Segment) LastEpoch() (epoch int32, err error) {
	epoch = -1
	sc := s.Scan(s.index.floor(math.MaxInt32), nil)
	for b := range sc.Headers() {
		epoch = b.LeaderEpoch()
	}
	return epoch, sc.CheckSeen()
}
