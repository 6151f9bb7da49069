package coordinator

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
)

// propose commits one command and returns its result. ctx must belong to the active coordinator's term. The error is
// ErrNotController whenever the outcome is unknown: the command may have been executed, or may be executed later or
// never.
func (n *Node) propose(ctx context.Context, c state.Command) (state.Result, error) {
	data := state.EncodeCommand(c)
	select {
	case n.slots <- struct{}{}:
		defer func() { <-n.slots }()
	case <-ctx.Done():
		return state.Result{}, unknownOutcome(ctx)
	}
	result, err := n.submit(ctx, data)
	if err != nil {
		return result, err
	}
	return result, result.Err
}

// proposeAll commits entries in order, without waiting for one before it submits the next. It acquires one slot at a
// time, so other commands can be submitted in between. ctx must belong to the active coordinator's term. No entry is
// submitted after the term has ended, so after an error only a prefix of the entries takes effect.
func (n *Node) proposeAll(ctx context.Context, entries [][]byte) error {
	type pending struct {
		number  uint64
		applied <-chan state.Result
	}
	var queue []pending
	defer n.transport.Expect()()
	defer func() {
		for _, p := range queue {
			n.submissions.end(p.number)
			<-n.slots
		}
	}()
	for len(entries) > 0 || len(queue) > 0 {
		var slots chan<- struct{}
		var oldest <-chan state.Result
		if len(entries) > 0 {
			slots = n.slots
		}
		if len(queue) > 0 {
			oldest = queue[0].applied
		}
		select {
		case slots <- struct{}{}:
			if ctx.Err() != nil {
				<-n.slots
				return unknownOutcome(ctx)
			}
			number, applied := n.submitAsync(entries[0])
			entries, queue = entries[1:], append(queue, pending{number, applied})
		case <-oldest:
			queue = queue[1:]
			<-n.slots
		case <-ctx.Done():
			return unknownOutcome(ctx)
		}
	}
	return nil
}

// verifyLeadership commits an empty entry, and returns an error if this node may have lost leadership before the
// call. Call it after reading the data for a response: if it succeeds, that data was up to date.
func (n *Node) verifyLeadership(ctx context.Context) error {
	_, err := n.submit(ctx, nil)
	return err
}

// submit passes one entry to Raft and waits until this node's fsm has applied it, or until ctx ends, which happens
// when this node loses leadership. It does not wait for Raft's own future, which is never resolved if the node is
// shut down between commit and apply. Any other failure of an entry makes Raft give up leadership.
func (n *Node) submit(ctx context.Context, data []byte) (state.Result, error) {
	defer n.transport.Expect()()
	number, applied := n.submitAsync(data)
	defer n.submissions.end(number)
	select {
	case result := <-applied:
		return result, nil
	case <-ctx.Done():
		return state.Result{}, unknownOutcome(ctx)
	}
}

// submitAsync passes one entry to Raft without waiting. Unless the caller receives a result, it must call
// submissions.end with the returned number.
func (n *Node) submitAsync(data []byte) (number uint64, applied <-chan state.Result) {
	r := n.raft.Load()
	number, applied = n.submissions.begin(r.CurrentTerm())
	r.ApplyLog(raft.Log{Data: data, Extensions: submissionID(n.cfg.ID, number)}, 0)
	return number, applied
}

func unknownOutcome(ctx context.Context) error {
	return fmt.Errorf("%w: the node lost leadership or is stopping: %w", metadata.ErrNotController, context.Cause(ctx))
}

// submissions are the entries that this node has handed to Raft and waits for. It is safe for
// concurrent use; its lock is never held while waiting.
type submissions struct {
	mu      sync.Mutex
	last    uint64
	waiting map[uint64]submission
}

type submission struct {
	term    uint64 // the lowest term that the entry can have; earlier incarnations used the same numbers
	applied chan state.Result
}

func (s *submissions) begin(term uint64) (number uint64, applied <-chan state.Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last++
	w := submission{term, make(chan state.Result, 1)}
	if s.waiting == nil {
		s.waiting = map[uint64]submission{}
	}
	s.waiting[s.last] = w
	return s.last, w.applied
}

func (s *submissions) end(number uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.waiting, number)
}

// deliverResult passes the result of an entry to the goroutine that waits for it.
func (s *submissions) deliverResult(number, term uint64, result state.Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w, ok := s.waiting[number]; ok && term >= w.term {
		w.applied <- result // does not block: the channel has room for one result
		delete(s.waiting, number)
	}
}

// submissionID returns the bytes, stored in an entry's extensions, that identify the node that waits for the entry
// and the number of its submission.
func submissionID(node int32, number uint64) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(node))
	return binary.BigEndian.AppendUint64(b, number)
}

const submissionIDSize = 12

// parseSubmissionID reads the submission id at the start of an entry's extensions. It returns noNode for an entry
// that an older version stored without one.
func parseSubmissionID(b []byte) (node int32, number uint64) {
	if len(b) < submissionIDSize {
		return noNode, 0
	}
	return int32(binary.BigEndian.Uint32(b)), binary.BigEndian.Uint64(b[4:])
}
