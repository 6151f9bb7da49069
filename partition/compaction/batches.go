package compaction

import (
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// batches calls each for the segment's batches from a position on, whole and with their checksums
// verified. The headers are only known to be correct once batches has returned without an error.
func (r *run) batches(s *segment.Segment, at int64, each func(b record.Batch, at int64) error) error {
	sc, next, epoch := s.Scan(at, nil), s.Base, int32(-1)
	r.in.Begin(s)
	for sc.Pos < sc.End.Position() {
		if err := r.job.Check(); err != nil {
			return err
		}
		b, err := r.in.Batch(sc.Pos, sc.End.Position())
		if err != nil {
			return err
		}
		if b.BaseOffset() < next || b.LeaderEpoch() < epoch {
			return sc.Corrupt("its offset or epoch goes back")
		}
		if why := r.job.Contradict(b); why != "" {
			return sc.Corrupt(why)
		}
		if sc.Pos >= at {
			if err := each(b, sc.Pos); err != nil {
				return err
			}
		}
		next, epoch = b.NextOffset(), b.LeaderEpoch()
		if err := sc.Pass(b); err != nil {
			return err
		}
	}
	return nil
}
