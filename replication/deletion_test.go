package replication

import (
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/datadriven"

	"github.com/brokersim/brokersim/metadata"
)

// A deletion is a DeleteRecords that waits for the low watermark.
type deletion struct {
	name    string
	replica *Replica
	done    DeleteRecordsResult
}

// delete makes a broker delete records and immediately checkpoint its log start offset, unless the step says
// keep=no.
func (s *scenario) delete(d *datadriven.TestData) []string {
	n := s.broker(d)
	done, err := n.replica.DeleteRecords(context.Background(), int64(s.number(d.CmdArgs[2].Key)))
	if err != nil {
		return []string{name(err)}
	}
	if !d.HasArg("keep") {
		s.must(n.SaveLogStarts())
	}
	s.w.deletes = append(s.w.deletes, &deletion{d.CmdArgs[1].Key, n.replica, done})
	return []string{fmt.Sprintf("below %d; waits", done.Before)}
}

// resolveDeletions checks which deletions have completed, and counts those that succeeded.
func (w *world) resolveDeletions() (succeeded int) {
	ended, end := context.WithCancel(context.Background())
	end()
	waiting := w.deletes[:0]
	for _, d := range w.deletes {
		low, err := d.replica.AwaitLowWatermark(ended, d.done)
		switch {
		case errors.Is(err, metadata.ErrRequestTimedOut):
			waiting = append(waiting, d)
		case err != nil:
			w.say("%s: %s", d.name, name(err))
		default:
			w.say("%s: deleted, low watermark %d", d.name, low)
			w.oracle.deleted = max(w.oracle.deleted, d.done.Before)
			succeeded++
		}
	}
	w.deletes = waiting
	return succeeded
}

// SaveLogStarts implements LogStartStore.
func (n *node) SaveLogStarts() error {
	n.logStart = n.log.LogStartOffset()
	n.replica.SetDurableStart(n.logStart)
	return nil
}

// LowerLogStart implements LogStartStore.
func (n *node) LowerLogStart(r *Replica, offset int64, change func() error) error {
	n.logStart = min(n.logStart, offset)
	if err := change(); err != nil {
		return err
	}
	r.SetDurableStart(offset)
	return nil
}

var _ LogStartStore = (*node)(nil)

// delete deletes records at a broker, usually at one that believes that it leads. The broker may crash before it
// checkpoints the new log start offset; then the client gets no response.
func (s *simulation) delete(n *node) {
	for range 3 {
		if n.up && n.replica.Status().Role == Leading {
			break
		}
		n = s.nodes[s.rng.IntN(len(s.nodes))]
	}
	if !n.up {
		return
	}
	offset := n.log.LogStartOffset() + s.rng.Int64N(4) - 1
	done, err := n.replica.DeleteRecords(context.Background(), offset)
	if err == nil {
		s.deletes = append(s.deletes, &deletion{fmt.Sprint("delete below ", done.Before), n.replica, done})
		if s.rng.IntN(3) > 0 {
			s.must(n.SaveLogStarts())
		}
	}
	s.observe("delete below %d at %d: %v", offset, n.id, err)
}
