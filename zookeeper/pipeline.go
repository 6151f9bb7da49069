package zookeeper

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// maxPipelinedReads is how many reads of data or children one pipeline may have. Their responses cannot wait for
// the client to read the earlier ones, so together they must fit into the outbox.
const maxPipelinedReads = 32

// A pipeline is a run of one session's requests that starts and ends with a write. The writes go to the active node
// together, and each becomes its own Raft entry. Server.Apply responds to a write when it applies the entry, and
// then to the reads that follow the write. So a read sees all earlier writes of its session and no later one.
//
// A session has one pipeline at a time, which keeps the order between pipelines.
type pipeline struct {
	s        *session
	pending  []*request    // the requests without a response; guarded by Server.mu
	advanced chan struct{} // one slot: the outbox has new responses
}

// isPipelinedWrite reports whether the request can be a write of a pipeline. Such a request is committed as exactly
// one Raft entry and leaves the session open. CloseSession is excluded, because it ends the session.
func (r *request) isPipelinedWrite() bool {
	return r.err == nil && (r.Code == jute.Sync || r.Code == jute.Multi || r.Writes && !view.IsReserved(r.Path))
}

// maxPipelineLength returns how many requests a pipeline of the session may have. Each command repeats the connection's
// identities, and together they must fit into the part of MaxPipelineBytes that the requests leave free.
func (s *session) maxPipelineLength() int {
	size := 0
	for _, id := range s.identities {
		size += 4 + len(id.Scheme) + len(id.ID)
	}
	return jute.MaxFrame / 2 / size
}

// pipelineLength returns how many of the first requests form a pipeline, or 0 if the first is not a write.
func pipelineLength(requests []*request) (n int) {
	reads := 0
	for i, q := range requests {
		switch {
		case q.isPipelinedWrite():
			n = i + 1
		case n == 0 || q.err != nil:
			return n
		case q.Code == jute.Ping, q.Code == jute.Exists, q.Code == jute.GetACL, q.Code == jute.AddWatch:
		case (q.Code == jute.GetData || q.Code == jute.GetChildren || q.Code == jute.GetChildren2) && reads < maxPipelinedReads:
			reads++
		default:
			return n
		}
	}
	return n
}

// runPipeline responds to the requests of a pipeline. After an error the connection is closed, and only a prefix of
// the writes takes effect.
func (s *session) runPipeline(ctx context.Context, requests []*request) error {
	if err := s.touch(ctx); err != nil {
		return err
	}
	d, p := s.server, &pipeline{s: s, pending: requests, advanced: make(chan struct{}, 1)}
	var commands []znode.Command
	for _, q := range requests {
		if q.isPipelinedWrite() {
			c := withTimeAndToken(s.commandOf(q.Request))
			commands = append(commands, c)
			d.withLock(func() { d.waiting[c.Token] = func(r znode.Result) { p.appliedLocked(q, r) } })
		}
	}
	defer d.withLock(func() {
		for _, c := range commands {
			delete(d.waiting, c.Token)
		}
	})

	ctx, cancel := context.WithCancelCause(ctx)
	var committing sync.WaitGroup
	defer committing.Wait()
	defer cancel(nil)
	committing.Go(func() {
		if err := d.commitAll(ctx, commands); err != nil {
			cancel(err)
		}
	})
	stalled := time.AfterFunc(s.requestTimeout(), func() { cancel(os.ErrDeadlineExceeded) })
	defer stalled.Stop()
	for done := false; !done; stalled.Reset(s.requestTimeout()) {
		var err error
		if done, err = p.release(ctx); err != nil {
			s.out.abandon()
			return err
		}
	}
	committing.Wait() // Too many cancelled requests would close the connection that all sessions share.
	return nil
}

// release waits for new responses and lets the outbox send them. It touches the session first, because the writes may
// have taken long and the client restarts its own timeout when it receives a response.
func (p *pipeline) release(ctx context.Context) (done bool, err error) {
	select {
	case <-p.advanced:
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	s := p.s
	if err := s.touch(ctx); err != nil {
		return false, err
	}
	s.extendDeadline()
	s.server.withLock(func() {
		done = len(p.pending) == 0
		s.out.release()
	})
	return done, nil
}

// appliedLocked responds to a write whose entry has just been applied, and to the reads up to the next write.
func (p *pipeline) appliedLocked(q *request, r znode.Result) {
	s := p.s
	if q != p.pending[0] || checkResult(r) != nil {
		s.out.abandon()
		return
	}
	s.out.hold()
	body, err := responseTo(q.Request, r)
	for {
		if s.replyLocked(p.pending[0], body, err) != nil {
			s.out.abandon()
			return
		}
		if p.pending = p.pending[1:]; len(p.pending) == 0 || p.pending[0].isPipelinedWrite() {
			break
		}
		body, err = s.readLocked(p.pending[0].Request)
	}
	signal(p.advanced)
}
