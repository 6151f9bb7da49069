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

// propose commits one command and returns its result. ctx must belong to the active coordinator's
// term. The error is ErrNotController whenever the outcome is not known: the command may have been
// carried out, may still be, or may never be.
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

// proposeAll commits entries in their order, without waiting for one before it submits the next. It takes one
// slot at a time, so other commands get their turns in between. ctx must belong to the active coordinator's term:
// no entry is submitted after that has ended, so after an error the entries that take effect are the first ones.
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
			number, applied := n.handOver(entries[0])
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

// verify returns an error if this node may have been deposed by the time of the call. Call it after
// reading the data for an answer: if verify succeeds, that data was the newest there was. It
// commits an entry that changes nothing.
func (n *Node) verify(ctx context.Context) error {
	_, err := n.submit(ctx, nil)
	return err
}

// submit hands one entry to Raft and waits until this node's fsm has applied it, or until ctx ends,
// as it does when this node loses the leadership. It does not wait for Raft's own future, which is
// never resolved if the node is shut down between commit and apply. Anything else that may happen
// to an entry makes Raft give up the leadership.
func (n *Node) submit(ctx context.Context, data []byte) (state.Result, error) {
	defer n.transport.Expect()()
	number, applied := n.handOver(data)
	defer n.submissions.end(number)
	select {
	case result := <-applied:
		return result, nil
	case <-ctx.Done():
		return state.Result{}, unknownOutcome(ctx)
	}
}

// handOver gives one entry to Raft. The caller ends the submission with that number unless it gets a result.
func (n *Node) handOver(data []byte) (number uint64, applied <-chan state.Result) {
	r := n.raft.Load()
	number, applied = n.submissions.begin(r.CurrentTerm())
	r.ApplyLog(raft.Log{Data: data, Extensions: receipt(n.cfg.ID, number)}, 0)
	return number, applied
}

func unknownOutcome(ctx context.Context) error {
	return fmt.Errorf("%w: it was deposed or is ending: %w", metadata.ErrNotController, context.Cause(ctx))
}

// submissions are the entries that this node has handed to Raft and waits for. It is safe for
// concurrent use; its lock is never held while waiting.
type submissions struct {
	mu      sync.Mutex
	last    uint64
	waiting map[uint64]submission
}

type submission struct {
	term    uint64 // the lowest term the entry can have: older incarnations counted from 1 too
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

// applied passes the result of an entry to the goroutine that waits for it.
func (s *submissions) applied(number, term uint64, result state.Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w, ok := s.waiting[number]; ok && term >= w.term {
		w.applied <- result // does not block: the channel has room for one result
		delete(s.waiting, number)
	}
}

// receipt returns the bytes in an entry that say which node waits for it, and under which number.
func receipt(node int32, number uint64) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(node))
	return binary.BigEndian.AppendUint64(b, number)
}

const receiptSize = 12

// parseReceipt reads the receipt at the start of an entry's extensions. It returns noNode for an entry that
// an older version has stored without one.
func parseReceipt(b []byte) (node int32, number uint64) {
	if len(b) < receiptSize {
		return noNode, 0
	}
	return int32(binary.BigEndian.Uint32(b)), binary.BigEndian.Uint64(b[4:])
}
