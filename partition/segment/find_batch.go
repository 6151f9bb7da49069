package segment

import "github.com/brokersim/brokersim/partition/record"

// FindBatch looks for a valid batch at any position from `from` on, since a damaged length does not
// tell where the next batch begins. The work is bounded: after too many candidates with a wrong
// CRC, FindBatch stops and reports true.
func (r *Reader) FindBatch(s *Segment, from, size int64, gaps bool) (bool, error) {
	r.Begin(s)
	budget := 4*(size-from) + 1<<20
	window := make([]byte, 64<<10)
	for at := from; size-at >= record.HeaderSize; {
		chunk := window[:min(int64(len(window)), size-at)]
		if err := s.ReadFull(chunk, at); err != nil {
			return false, err
		}
		last := len(chunk) - record.HeaderSize // the last position that has a whole header
		for i := 0; i <= last; i++ {
			skip := record.NextPossibleHeader(chunk[i:])
			if skip < 0 {
				break
			}
			i += skip
			h, position := record.Batch(chunk[i:]), at+int64(i)
			if !plausibleHeader(h, size-position, gaps) {
				continue
			}
			if budget -= h.Size(); budget < 0 {
				return true, nil
			}
			ok, err := r.ChecksumFits(position, h.Size(), position+h.Size())
			if ok || err != nil {
				return ok, err
			}
		}
		at += int64(last) + 1
	}
	return false, nil
}

// plausibleHeader reports whether a header is worth the work of computing a checksum.
func plausibleHeader(h record.Batch, room int64, gaps bool) bool {
	return h.HeaderFault() == "" && h.Size() <= room && (gaps || h.LastOffsetDelta()+1 == h.Count())
}
