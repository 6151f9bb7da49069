package compaction

import (
	"bytes"
	"errors"
	"maps"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// errDiffers ends the search for something that compaction changes.
var errDiffers = errors.New("a batch would change")

// needsNoRewrite reports whether a group is a single segment that a rewrite would leave as it is, byte
// for byte, delete horizons included. Such a segment is left alone: reading a segment costs
// little, writing and syncing it costs much. needsNoRewrite reads as far as the first batch that
// changes.
func (r *run) needsNoRewrite(group []*segment.Segment) (bool, error) {
	if len(group) > 1 {
		return false, nil
	}
	s, epoch, open := group[0], r.filter.epoch, maps.Clone(r.filter.transactions.open)
	size := s.Size()
	err := r.batches(s, 0, func(b record.Batch, at int64) (err error) {
		if r.out, err = r.filter.clean(r.out[:0], b, at+int64(len(b)) == size); err != nil {
			return s.WithPosition(err, at)
		}
		if !bytes.Equal(r.out, b) {
			return errDiffers
		}
		return nil
	})
	if errors.Is(err, errDiffers) {
		r.filter.epoch, r.filter.transactions.open = epoch, open // restore the state, since rewrite filters the segment again
		return false, nil
	}
	return err == nil, err
}
