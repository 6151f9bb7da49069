package segment

import (
	"hash/crc32"
	"slices"

	"github.com/brokersim/brokersim/partition/record"
)

// readChunkBytes is how many bytes a Reader reads from the file at once.
const readChunkBytes = 1 << 20

// A Reader reads the batches of a segment from beginning to end. Each byte is read once, unless a
// batch is larger than the window.
type Reader struct {
	s           *Segment
	buf         []byte // scratch, kept from one segment to the next
	at          int64  // position of buf in the segment
	filledBytes int
}

// Begin switches to another segment, and releases the buffer if a large batch has enlarged it.
func (w *Reader) Begin(s *Segment) {
	w.s, w.at, w.filledBytes = s, 0, 0
	if len(w.buf) > readChunkBytes {
		w.buf = nil
	}
}

// Window returns n bytes from a position on, or those up to end if there are fewer. They are
// valid until the next call.
func (w *Reader) Window(position, n, end int64) ([]byte, error) {
	n = min(n, end-position)
	if i := position - w.at; i >= 0 && i+n <= int64(w.filledBytes) {
		return w.buf[i : i+n], nil
	}
	kept := 0
	if i := position - w.at; i >= 0 && i < int64(w.filledBytes) {
		kept = copy(w.buf, w.buf[i:w.filledBytes])
	}
	w.at, w.filledBytes = position, kept
	want := int(min(max(n, readChunkBytes), end-position))
	if len(w.buf) < want {
		w.buf = append(make([]byte, 0, want), w.buf[:kept]...)[:want]
	}
	if err := w.s.ReadFull(w.buf[kept:want], position+int64(kept)); err != nil {
		w.filledBytes = 0
		return nil, err
	}
	w.filledBytes = want
	return w.buf[:n], nil
}

// Batch returns the whole batch at a position, after verifying its CRC. It is valid until the next call.
func (w *Reader) Batch(position, end int64) (record.Batch, error) {
	b, err := w.Window(position, record.HeaderSize, end)
	if err != nil {
		return nil, err
	}
	why := record.Batch(b).FaultIn(end - position)
	if why == "" {
		if b, err = w.Window(position, record.Batch(b).Size(), end); err != nil {
			return nil, err
		}
		if record.Batch(b).Checksum() != record.Batch(b).CRC() {
			why = "its checksum is wrong"
		}
	}
	if why != "" {
		return nil, w.s.Corrupt(position, why)
	}
	return b, nil
}

// ChecksumFits reports whether the checksum of the batch at a position is right. size is what the
// batch's header says, and reaches no further than end, up to which the window may be filled.
func (w *Reader) ChecksumFits(position, size, end int64) (bool, error) {
	if size > readChunkBytes {
		return w.checksumInChunks(position, size)
	}
	b, err := w.Window(position, size, end)
	if err != nil {
		return false, err
	}
	return record.Batch(b).Checksum() == record.Batch(b).CRC(), nil
}

// checksumInChunks verifies the CRC of a large batch in chunks. The length may be corrupt, so it must not
// determine how much memory is allocated.
func (w *Reader) checksumInChunks(position, size int64) (bool, error) {
	head, err := w.Window(position, record.HeaderSize, position+size)
	if err != nil {
		return false, err
	}
	want, sum := record.Batch(head).CRC(), uint32(0)
	for at, end := position+record.ChecksumStart, position+size; at < end; {
		chunk, err := w.Window(at, readChunkBytes, end)
		if err != nil {
			return false, err
		}
		sum = crc32.Update(sum, castagnoli, chunk)
		at += int64(len(chunk))
	}
	return sum == want, nil
}

// validHeader returns a copy of the header of the batch at a position; nil if its header or CRC is invalid.
func (s *Segment) validHeader(in *Reader, at, size int64) (h record.Batch, err error) {
	head, err := in.Window(at, record.HeaderSize, size)
	if err != nil || record.Batch(head).FaultIn(size-at) != "" {
		return nil, err
	}
	h = slices.Clone(record.Batch(head))
	ok, err := in.ChecksumFits(at, h.Size(), size)
	if !ok {
		h = nil
	}
	return h, err
}
