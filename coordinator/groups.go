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
func (gm *groupManager) dispatch(ctx context.Context, group string, relay wire.Relay, request func(consumergroup.Token) consumergroup.Request) consumergroup.Response {
	response := make(chan consumergroup.Response, 1)
	deposed := consumergroup.Response{Err: fmt.Errorf("group %q: %w", group, metadata.ErrNotCoordinator)}
	select {
	case gm.in <- groupRequest{group, relay, request, response}:
	case <-gm.stopped:
		return deposed
	case <-ctx.Done():
		return deposed
	}
	select {
	case a := <-response:
		return a
	case <-ctx.Done():
		return deposed
	case <-gm.stopped:
	}
	select { // the response may have arrived just before
	case a := <-response:
		return a
	default:
		return deposed
	}
}

// markAlive records that a broker was alive at the given time, and wakes run if there are runners.
func (gm *groupManager) markAlive(broker int32, now time.Time) {
	gm.mu.Lock()
	gm.pendingAlive[broker] = now
	gm.mu.Unlock()
	if gm.idle.Load() {
		return
	}
	select {
	case gm.wake <- struct{}{}:
	default:
	}
}

// run is the event loop that owns the runners. It returns when the term ends.
func (gm *groupManager) run() {
	defer close(gm.stopped)
	timer := time.NewTimer(0)
	defer timer.Stop()
	im, changed := gm.a.n.metadataLog.watch()
	gm.topic = im.TopicByName(metadata.OffsetsTopic)
	gm.followTopics(im, time.Now())
	gm.rebuildAll(im, time.Now())
	for {
		gm.submit()
		if next := gm.due.earliestDeadline(); !next.IsZero() {
			timer.Reset(time.Until(next))
		}
		gm.idle.Store(len(gm.runners) == 0)
		select {
		case r := <-gm.in:
			gm.idle.Store(false)
			gm.processAlive(time.Now())
			gm.handle(r, time.Now())
		case o := <-gm.out:
			gm.inFlight--
			gm.handleOutcome(o, time.Now())
		case <-gm.wake:
			gm.processAlive(time.Now())
		case <-changed:
			im, changed = gm.a.n.metadataLog.watch()
			gm.applyImage(im, time.Now())
		case <-timer.C:
			if gm.a.n.cfg.Gate.Pass() != nil {
				return
			}
			gm.tick(time.Now())
		case <-gm.a.ctx.Done():
			return
		}
	}
}

// handle passes a request to the runner of its group, if the request comes from the group coordinator.
func (gm *groupManager) handle(r groupRequest, now time.Time) {
	im, _ := gm.a.n.metadataLog.latest()
	gm.applyImage(im, now)
	if err := gm.checkRelay(r); err != nil {
		r.response <- consumergroup.Response{Err: err}
		return
	}
	gm.recordContact(r.relay.Broker, now) // must precede the lookup, because it may remove the runner
	m, err := gm.runner(r.group, now)
	if err != nil {
		r.response <- consumergroup.Response{Err: err}
		return
	}
	gm.lastToken++
	gm.waiters[gm.lastToken] = r.response
	gm.observe(m)
	gm.applyDecision(m, m.group.Handle(r.make(gm.lastToken), now), now)
}

// checkRelay returns an error unless a request comes from the group coordinator, in the leader epoch that this node
// knows. This rejects requests that a former group coordinator relays.
func (gm *groupManager) checkRelay(r groupRequest) error {
	leader, epoch := gm.groupCoordinator(r.group)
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
func (gm *groupManager) groupCoordinator(group string) (id, epoch int32) {
	if gm.topic == nil || len(gm.topic.Partitions) == 0 {
		return metadata.NoLeader, 0
	}
	p := gm.topic.Partitions[metadata.GroupPartition(group, len(gm.topic.Partitions))]
	return p.Leader, p.LeaderEpoch
}

// applyDecision executes a decision of a group's state machine: it sends the responses, queues the proposal and
// schedules the next deadline.
func (gm *groupManager) applyDecision(m *groupRunner, d consumergroup.Decision, now time.Time) {
	gm.sendResponses(d.Answers)
	if len(d.Propose) > 0 {
		m.proposing = true
		im, _ := gm.a.n.metadataLog.latest()
		gm.queue = append(gm.queue, m.proposal(im, d.Propose))
	}
	gm.due.set(m, d.Next)
	delete(gm.overdue, m)
	if !m.proposing && d.Next.IsZero() {
		// No request is waiting and no deadline is pending, so the runner can be rebuilt from the group metadata.
		delete(gm.runners, m.id)
	}
}

func (gm *groupManager) sendResponses(responses []consumergroup.Response) {
	for _, a := range responses {
		if w := gm.waiters[a.To]; w != nil {
			delete(gm.waiters, a.To)
			w <- a
		}
	}
}

// handleOutcome reports the result of a proposal to its runner. If the compare-and-set failed or the outcome is
// unknown, the runner is dropped and rebuilt from the committed group metadata.
func (gm *groupManager) handleOutcome(o outcome, now time.Time) {
	m := o.m
	m.proposing = false
	switch {
	case o.err == nil:
		gm.observe(m)
		gm.applyDecision(m, m.group.Committed(o.offset, now), now)
	case errors.Is(o.err, metadata.ErrInvalidUpdateVersion), errors.Is(o.err, metadata.ErrNotController):
		gm.a.n.logger.Warn("rebuilding a group from its committed metadata", "group", m.id, "error", o.err)
		gm.drop(m)
		im, _ := gm.a.n.metadataLog.latest()
		gm.rebuild(im, m.id, now)
	default:
		gm.a.n.logger.Error("a group change was rejected", "group", m.id, "error", o.err)
		gm.applyDecision(m, m.group.Failed(fmt.Errorf("%w: %w", metadata.ErrUnknownServer, o.err), now), now)
	}
}

// tick fires the deadlines that have passed, for groups whose group coordinator has been heard from since the
// deadline. While a broker is silent, this node cannot know whether members have sent it anything. So for the other
// groups tick probes the group coordinator, which delays their deadlines by one round trip.
func (gm *groupManager) tick(now time.Time) {
	for {
		next := gm.due.earliestDeadline()
		if next.IsZero() || now.Before(next) {
			return
		}
		m := heap.Pop(&gm.due).(*groupRunner)
		leader, _ := gm.groupCoordinator(m.id)
		if gm.lastContact[leader].Before(m.next) {
			gm.overdue[m] = true
			gm.probe(leader)
			continue
		}
		gm.applyDecision(m, m.group.Tick(now), now)
	}
}
