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
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// groups runs the machines of all groups while this node is active, for one term. A group that has
// members has a machine from the start, because its sessions are running; any other group gets one
// when somebody asks for it. The goroutine run owns all fields below probes. It waits for nothing
// but events: proposals are committed on goroutines of the term, and their outcomes are events too.
type groups struct {
	none atomic.Bool // run waits and has no machine, so signs of life can wait for the next request

	a    *active
	in   chan groupRequest
	out  chan outcome
	over chan struct{} // closed when run has ended; then all waiting requests are answered ErrNotCoordinator
	poke chan struct{} // one slot; filled when there are signs

	mu     sync.Mutex // guards signs and probes; no other lock is taken under it
	signs  map[int32]time.Time
	probes map[int32]chan struct{} // by broker; closed from a call of probe until the broker's next metadata fetch

	config   consumergroup.Config
	machines map[string]*machine
	due      dueHeap
	late     map[*machine]bool // machines that are due, but whose group's broker has not been heard from since
	heard    map[int32]time.Time
	topic    *metadata.Topic // the state of __consumer_offsets that the machines know
	last     consumergroup.Token
	waiters  map[consumergroup.Token]chan<- consumergroup.Answer
	queue    []proposal
	underWay int
}

// maxGroupCommands is how many entries of groups may be under way at a time. It is below
// maxCommands, so that there is room for the commands of brokers.
const maxGroupCommands = maxCommands / 2

// A groupRequest is a request on its way to the machine of its group.
type groupRequest struct {
	group  string
	relay  wire.Relay
	make   func(consumergroup.Token) consumergroup.Request
	answer chan<- consumergroup.Answer // has room for the answer
}

func newGroups(a *active) *groups {
	c := a.n.cfg.Broker
	return &groups{
		a: a, in: make(chan groupRequest), out: make(chan outcome), over: make(chan struct{}), poke: make(chan struct{}, 1),
		signs: map[int32]time.Time{}, machines: map[string]*machine{}, late: map[*machine]bool{}, heard: map[int32]time.Time{},
		waiters: map[consumergroup.Token]chan<- consumergroup.Answer{}, probes: map[int32]chan struct{}{},
		config: consumergroup.Config{
			MinSessionTimeout: c.GroupMinSessionTimeout, MaxSessionTimeout: c.GroupMaxSessionTimeout,
			InitialDelay: c.GroupInitialDelay, MaxSize: c.GroupMaxSize,
		},
	}
}

// ask passes a request to its group and waits for the answer. If ctx ends or this node is deposed
// first, the answer is ErrNotCoordinator.
func (t *groups) ask(ctx context.Context, group string, relay wire.Relay, request func(consumergroup.Token) consumergroup.Request) consumergroup.Answer {
	answer := make(chan consumergroup.Answer, 1)
	deposed := consumergroup.Answer{Err: fmt.Errorf("group %q: %w", group, metadata.ErrNotCoordinator)}
	select {
	case t.in <- groupRequest{group, relay, request, answer}:
	case <-t.over:
		return deposed
	case <-ctx.Done():
		return deposed
	}
	select {
	case a := <-answer:
		return a
	case <-ctx.Done():
		return deposed
	case <-t.over:
	}
	select { // the answer may have come just before
	case a := <-answer:
		return a
	default:
		return deposed
	}
}

// alive records a sign of life of a broker.
func (t *groups) alive(broker int32, now time.Time) {
	t.mu.Lock()
	t.signs[broker] = now
	t.mu.Unlock()
	if t.none.Load() {
		return
	}
	select {
	case t.poke <- struct{}{}:
	default:
	}
}

// run owns the machines, until the term ends.
func (t *groups) run() {
	defer close(t.over)
	timer := time.NewTimer(0)
	defer timer.Stop()
	im, news := t.a.n.history.watch()
	t.topic = im.TopicByName(metadata.OffsetsTopic)
	t.rebuildAll(im, time.Now())
	for {
		t.submit()
		if next := t.due.first(); !next.IsZero() {
			timer.Reset(time.Until(next))
		}
		t.none.Store(len(t.machines) == 0)
		select {
		case r := <-t.in:
			t.none.Store(false)
			t.listen(time.Now())
			t.handle(r, time.Now())
		case o := <-t.out:
			t.underWay--
			t.settled(o, time.Now())
		case <-t.poke:
			t.listen(time.Now())
		case <-news:
			im, news = t.a.n.history.watch()
			t.follow(im, time.Now())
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

// handle passes a request to the machine of its group, if it comes from the group's broker.
func (t *groups) handle(r groupRequest, now time.Time) {
	im, _ := t.a.n.history.latest()
	t.follow(im, now)
	if err := t.checkRelay(r); err != nil {
		r.answer <- consumergroup.Answer{Err: err}
		return
	}
	t.hear(r.relay.Broker, now) // first, because it may end the machine
	m, err := t.machine(r.group, now)
	if err != nil {
		r.answer <- consumergroup.Answer{Err: err}
		return
	}
	t.last++
	t.waiters[t.last] = r.answer
	t.decided(m, m.group.Handle(r.make(t.last), now), now)
}

// checkRelay returns an error unless a request comes from the group's broker, in the leader epoch
// that this node knows. What a deposed broker relays does not count.
func (t *groups) checkRelay(r groupRequest) error {
	leader, epoch := t.broker(r.group)
	if r.group == "" {
		return fmt.Errorf("%w: it is empty", metadata.ErrInvalidGroupID)
	}
	leads := leader != metadata.NoLeader && r.relay.Broker == leader && r.relay.LeaderEpoch == epoch
	if !leads && guard.RelayedByLeader.Holds() {
		return fmt.Errorf("%w: of group %q is broker %d in epoch %d, not broker %d in epoch %d",
			metadata.ErrNotCoordinator, r.group, leader, epoch, r.relay.Broker, r.relay.LeaderEpoch)
	}
	return nil
}

// broker returns the group's broker and its leader epoch.
func (t *groups) broker(group string) (id, epoch int32) {
	if t.topic == nil || len(t.topic.Partitions) == 0 {
		return metadata.NoLeader, 0
	}
	p := t.topic.Partitions[metadata.GroupPartition(group, len(t.topic.Partitions))]
	return p.Leader, p.LeaderEpoch
}

// decided carries out the decision of a machine.
func (t *groups) decided(m *machine, d consumergroup.Decision, now time.Time) {
	t.answer(d.Answers)
	if len(d.Propose) > 0 {
		m.proposing = true
		t.queue = append(t.queue, t.proposal(m, d.Propose))
	}
	t.due.set(m, d.Next)
	delete(t.late, m)
	if !m.proposing && d.Next.IsZero() {
		// No request waits and no deadline is running, so the machine is no more than its facts.
		delete(t.machines, m.id)
	}
}

func (t *groups) answer(answers []consumergroup.Answer) {
	for _, a := range answers {
		if w := t.waiters[a.To]; w != nil {
			delete(t.waiters, a.To)
			w <- a
		}
	}
}

// settled tells a machine what became of its proposal. If the proposal lost the compare and set, or
// its outcome is not known, the machine is dropped and rebuilt from the committed facts.
func (t *groups) settled(o outcome, now time.Time) {
	m := o.m
	m.proposing = false
	switch {
	case o.err == nil:
		t.decided(m, m.group.Committed(o.offset, now), now)
	case errors.Is(o.err, metadata.ErrInvalidUpdateVersion), errors.Is(o.err, metadata.ErrNotController):
		t.a.n.logger.Warn("a group is rebuilt", "group", m.id, "error", o.err)
		t.drop(m)
		im, _ := t.a.n.history.latest()
		t.rebuild(im, m.id, now)
	default:
		t.a.n.logger.Error("a change of a group is refused", "group", m.id, "error", o.err)
		t.decided(m, m.group.Failed(fmt.Errorf("%w: %w", metadata.ErrUnknownServer, o.err), now), now)
	}
}

// tick makes the deadlines that have passed take effect, for groups whose broker has been heard
// from since. While a broker is silent, nobody knows whether its members have sent anything. The
// other groups wait for one round trip, in which their broker is probed.
func (t *groups) tick(now time.Time) {
	for {
		next := t.due.first()
		if next.IsZero() || now.Before(next) {
			return
		}
		m := heap.Pop(&t.due).(*machine)
		leader, _ := t.broker(m.id)
		if t.heard[leader].Before(m.next) {
			t.late[m] = true
			t.probe(leader)
			continue
		}
		t.decided(m, m.group.Tick(now), now)
	}
}
