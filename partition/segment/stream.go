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
func (r *Reader) Begin(s *Segment) {
	r.s, r.at, r.filledBytes = s, 0, 0
	if len(r.buf) > readChunkBytes {
		r.buf = nil
	}
}

// Window returns n bytes from a position on, or those up to end if there are fewer. They are
// valid until the next call.
func (r *Reader) Window(position, n, end int64) ([]byte, error) {
	n = min(n, end-position)
	if i := position - r.at; i >= 0 && i+n <= int64(r.filledBytes) {
		return r.buf[i : i+n], nil
	}
	kept := 0
	if i := position - r.at; i >= 0 && i < int64(r.filledBytes) {
		kept = copy(r.buf, r.buf[i:r.filledBytes])
	}
	r.at, r.filledBytes = position, kept
	want := int(min(max(n, readChunkBytes), end-position))
	if len(r.buf) < want {
		r.buf = append(make([]byte, 0, want), r.buf[:kept]...)[:want]
	}
	if err := r.s.ReadFull(r.buf[kept:want], position+int64(kept)); err != nil {
		r.filledBytes = 0
		return nil, err
	}
	r.filledBytes = want
	return r.buf[:n], nil
}

// Batch returns the whole batch at a position, after verifying its CRC. It is valid until the next call.
func (r *Reader) Batch(position, end int64) (record.Batch, error) {
	b, err := r.Window(position, record.HeaderSize, end)
	if err != nil {
		return nil, err
	}
	why := record.Batch(b).FaultIn(end - position)
	if why == "" {
		if b, err = r.Window(position, record.Batch(b).Size(), end); err != nil {
			return nil, err
		}
		if record.Batch(b).Checksum() != record.Batch(b).CRC() {
			why = "its checksum is wrong"
		}
	}
	if why != "" {
		return nil, r.s.Corrupt(position, why)
	}
	return b, nil
}

// ChecksumFits reports whether the checksum of the batch at a position is right. size is what the
// batch's header says, and reaches no further than end, up to which the window may be filled.
func (r *Reader) ChecksumFits(position, size, end int64) (bool, error) {
	if size > readChunkBytes {
		return r.checksumInChunks(position, size)
	}
	b, err := r.Window(position, size, end)
	if err != nil {
		return false, err
	}
	return record.Batch(b).Checksum() == record.Batch(b).CRC(), nil
}

// checksumInChunks verifies the CRC of a large batch in chunks. The length may be corrupt, so it must not
// determine how much memory is allocated.
func (r *Reader) checksumInChunks(position, size int64) (bool, error) {
	head, err := r.Window(position, record.HeaderSize, position+size)
	if err != nil {
		return false, err
	}
	want, sum := record.Batch(head).CRC(), uint32(0)
	for at, end := position+record.ChecksumStart, position+size; at < end; {
		chunk, err := r.Window(at, readChunkBytes, end)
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
