package coordinator

import (
	"container/heap"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/kafka/patterns"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// groupManager runs the state machines of all consumer groups on the active node, for one term. A group with members
// gets a groupRunner at the start of the term, because its session timeouts are running; any other group gets one on
// its first request. The run goroutine owns all fields below probes. It blocks only to wait for events: other
// goroutines of the term commit the proposals, and their results arrive as events too.
type groupManager struct {
	idle atomic.Bool // set while run is waiting and has no runners; liveness signals then need not wake it

	a       *activeCoordinator
	in      chan groupRequest
	out     chan outcome
	stopped chan struct{} // closed when run has ended; all waiting requests then fail with ErrNotCoordinator
	wake    chan struct{} // one slot; filled when pendingAlive has entries

	mu           sync.Mutex // guards pendingAlive and probes; no other lock is taken while it is held
	pendingAlive map[int32]time.Time
	probes       map[int32]chan struct{} // by broker; closed from a call of probe until the broker's next metadata fetch

	config        consumergroup.Config
	runners       map[string]*groupRunner
	due           dueHeap
	overdue       map[*groupRunner]bool // runners whose deadline has passed, but whose group coordinator has not been heard from since
	lastContact   map[int32]time.Time
	topic         *metadata.Topic // the version of __consumer_offsets that the runners were last notified of
	lastToken     consumergroup.Token
	image         *metadata.Image        // the newest image that applyImage was given
	brokerConfig  *metadata.BrokerConfig // as of that image
	topicsVersion int64                  // of that image
	topics        patterns.Topics        // shared by the groups
	waiters       map[consumergroup.Token]chan<- consumergroup.Response
	queue         []proposal
	inFlight      int
}

// maxGroupCommands is the number of group entries that may be in flight at a time. It is below maxCommands, to leave
// room for commands about brokers.
const maxGroupCommands = maxCommands / 2

// A groupRequest is a relayed request that is passed to the runner of its group.
type groupRequest struct {
	group    string
	relay    wire.Relay
	make     func(consumergroup.Token) consumergroup.Request
	response chan<- consumergroup.Response // buffered, so that sending the response never blocks
}

func newGroupManager(a *activeCoordinator) *groupManager {
	c := a.n.cfg.Broker
	return &groupManager{
		a: a, in: make(chan groupRequest), out: make(chan outcome), stopped: make(chan struct{}), wake: make(chan struct{}, 1),
		pendingAlive: map[int32]time.Time{}, runners: map[string]*groupRunner{}, overdue: map[*groupRunner]bool{}, lastContact: map[int32]time.Time{},
		waiters: map[consumergroup.Token]chan<- consumergroup.Response{}, probes: map[int32]chan struct{}{}, brokerConfig: c,
		config: consumergroup.Config{
			MinSessionTimeout: c.GroupMinSessionTimeout, MaxSessionTimeout: c.GroupMaxSessionTimeout,
			InitialDelay: c.GroupInitialDelay, MaxSize: c.GroupMaxSize,
		},
	}
}

// dispatch passes a request to its group and waits for the response. If ctx ends or this node loses leadership first,
// the response has ErrNotCoordinator.
func (t *groupManager) dispatch(ctx context.Context, group string, relay wire.Relay, request func(consumergroup.Token) consumergroup.Request) consumergroup.Response {
	response := make(chan consumergroup.Response, 1)
	deposed := consumergroup.Response{Err: fmt.Errorf("group %q: %w", group, metadata.ErrNotCoordinator)}
	select {
	case t.in <- groupRequest{group, relay, request, response}:
	case <-t.stopped:
		return deposed
	case <-ctx.Done():
		return deposed
	}
	select {
	case a := <-response:
		return a
	case <-ctx.Done():
		return deposed
	case <-t.stopped:
	}
	select { // the response may have arrived just before
	case a := <-response:
		return a
	default:
		return deposed
	}
}

// markAlive records that a broker was alive at the given time, and wakes run if there are runners.
func (t *groupManager) markAlive(broker int32, now time.Time) {
	t.mu.Lock()
	t.pendingAlive[broker] = now
	t.mu.Unlock()
	if t.idle.Load() {
		return
	}
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// run is the event loop that owns the runners. It returns when the term ends.
func (t *groupManager) run() {
	defer close(t.stopped)
	timer := time.NewTimer(0)
	defer timer.Stop()
	im, changed := t.a.n.metadataLog.watch()
	t.topic = im.TopicByName(metadata.OffsetsTopic)
	t.followTopics(im, time.Now())
	t.rebuildAll(im, time.Now())
	for {
		t.submit()
		if next := t.due.earliestDeadline(); !next.IsZero() {
			timer.Reset(time.Until(next))
		}
		t.idle.Store(len(t.runners) == 0)
		select {
		case r := <-t.in:
			t.idle.Store(false)
			t.processAlive(time.Now())
			t.handle(r, time.Now())
		case o := <-t.out:
			t.inFlight--
			t.handleOutcome(o, time.Now())
		case <-t.wake:
			t.processAlive(time.Now())
		case <-changed:
			im, changed = t.a.n.metadataLog.watch()
			t.applyImage(im, time.Now())
		case <-timer.C:
			if t.a.n.cfg.Gate.Pass() != nil {
				return
			}
			t.tick(time.Now())
		case <-t.a.ctx.Done():
			return
		}
	}
}

// handle passes a request to the runner of its group, if the request comes from the group coordinator.
func (t *groupManager) handle(r groupRequest, now time.Time) {
	im, _ := t.a.n.metadataLog.latest()
	t.applyImage(im, now)
	if err := t.checkRelay(r); err != nil {
		r.response <- consumergroup.Response{Err: err}
		return
	}
	t.recordContact(r.relay.Broker, now) // must precede the lookup, because it may remove the runner
	m, err := t.runner(r.group, now)
	if err != nil {
		r.response <- consumergroup.Response{Err: err}
		return
	}
	t.lastToken++
	t.waiters[t.lastToken] = r.response
	t.observe(m)
	t.applyDecision(m, m.group.Handle(r.make(t.lastToken), now), now)
}

// checkRelay returns an error unless a request comes from the group coordinator, in the leader epoch that this node
// knows. This rejects requests that a former group coordinator relays.
func (t *groupManager) checkRelay(r groupRequest) error {
	leader, epoch := t.groupCoordinator(r.group)
	if r.group == "" {
		return fmt.Errorf("%w: it is empty", metadata.ErrInvalidGroupID)
	}
	leads := leader != metadata.NoLeader && r.relay.Broker == leader && r.relay.LeaderEpoch == epoch
	if !leads && guard.RelayedByLeader.Holds() {
		return fmt.Errorf("%w: the coordinator of group %q is broker %d in epoch %d, not broker %d in epoch %d",
			metadata.ErrNotCoordinator, r.group, leader, epoch, r.relay.Broker, r.relay.LeaderEpoch)
	}
	return nil
}

// groupCoordinator returns the broker that leads the group's partition of __consumer_offsets, and its leader epoch.
func (t *groupManager) groupCoordinator(group string) (id, epoch int32) {
	if t.topic == nil || len(t.topic.Partitions) == 0 {
		return metadata.NoLeader, 0
	}
	p := t.topic.Partitions[metadata.GroupPartition(group, len(t.topic.Partitions))]
	return p.Leader, p.LeaderEpoch
}

// applyDecision executes a decision of a group's state machine: it sends the responses, queues the proposal and
// schedules the next deadline.
func (t *groupManager) applyDecision(m *groupRunner, d consumergroup.Decision, now time.Time) {
	t.sendResponses(d.Answers)
	if len(d.Propose) > 0 {
		m.proposing = true
		im, _ := t.a.n.metadataLog.latest()
		t.queue = append(t.queue, m.proposal(im, d.Propose))
	}
	t.due.set(m, d.Next)
	delete(t.overdue, m)
	if !m.proposing && d.Next.IsZero() {
		// No request is waiting and no deadline is pending, so the runner can be rebuilt from the group metadata.
		delete(t.runners, m.id)
	}
}

func (t *groupManager) sendResponses(responses []consumergroup.Response) {
	for _, a := range responses {
		if w := t.waiters[a.To]; w != nil {
			delete(t.waiters, a.To)
			w <- a
		}
	}
}

// handleOutcome reports the result of a proposal to its runner. If the compare-and-set failed or the outcome is
// unknown, the runner is dropped and rebuilt from the committed group metadata.
func (t *groupManager) handleOutcome(o outcome, now time.Time) {
	m := o.m
	m.proposing = false
	switch {
	case o.err == nil:
		t.observe(m)
		t.applyDecision(m, m.group.Committed(o.offset, now), now)
	case errors.Is(o.err, metadata.ErrInvalidUpdateVersion), errors.Is(o.err, metadata.ErrNotController):
		t.a.n.logger.Warn("rebuilding a group from its committed metadata", "group", m.id, "error", o.err)
		t.drop(m)
		im, _ := t.a.n.metadataLog.latest()
		t.rebuild(im, m.id, now)
	default:
		t.a.n.logger.Error("a group change was rejected", "group", m.id, "error", o.err)
		t.applyDecision(m, m.group.Failed(fmt.Errorf("%w: %w", metadata.ErrUnknownServer, o.err), now), now)
	}
}

// tick fires the deadlines that have passed, for groups whose group coordinator has been heard from since the
// deadline. While a broker is silent, this node cannot know whether members have sent it anything. So for the other
// groups tick probes the group coordinator, which delays their deadlines by one round trip.
func (t *groupManager) tick(now time.Time) {
	for {
		next := t.due.earliestDeadline()
		if next.IsZero() || now.Before(next) {
			return
		}
		m := heap.Pop(&t.due).(*groupRunner)
		leader, _ := t.groupCoordinator(m.id)
		if t.lastContact[leader].Before(m.next) {
			t.overdue[m] = true
			t.probe(leader)
			continue
		}
		t.applyDecision(m, m.group.Tick(now), now)
	}
}
