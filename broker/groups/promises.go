package groups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// promises holds what the group's broker has promised members by itself: that they are still
// members. It promises so when it accepts a commit, and when it answers a heartbeat because the
// active coordinator does not. The coordinator may learn of the member's sign of life late or
// never, and remove the member by then. So no assignment of a later generation is passed on before
// the promise is over. It is over when the member has been silent for its grace since, or has shown
// that it knows of the later generation. To tell a member that it is removed ends nothing: the answer
// may never arrive.
type promises struct {
	mu      sync.Mutex                    // a leaf
	made    map[string]map[string]promise // by group and member
	n       int                           // number of promises
	sweepAt int                           // number above which those that are over are looked for
	changed chan struct{}                 // closed and replaced when a promise ends early
}

type promise struct {
	generation int32
	instance   string
	until      time.Time
}

// fewPromises is the number up to which it is not worth looking for promises that are over.
const fewPromises = 1000

func newPromises() *promises {
	return &promises{made: map[string]map[string]promise{}, sweepAt: fewPromises, changed: make(chan struct{})}
}

// make promises a member of a generation that it keeps what it owns until the given time.
func (p *promises) make(m member, instance *string, generation int32, until, now time.Time) {
	q := promise{generation: generation, until: until}
	if instance != nil {
		q.instance = *instance
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	group := p.made[m.group]
	if group == nil {
		group = map[string]promise{}
		p.made[m.group] = group
	}
	p.n -= len(group)
	group[m.id] = q
	if p.n += len(group); p.n > p.sweepAt {
		p.sweep(now)
	}
}

// sweep drops the promises that are over.
func (p *promises) sweep(now time.Time) {
	p.n = 0
	for group, made := range p.made {
		maps.DeleteFunc(made, func(_ string, q promise) bool { return !q.until.After(now) })
		if p.n += len(made); len(made) == 0 {
			delete(p.made, group)
		}
	}
	p.sweepAt = max(fewPromises, 2*p.n)
}

// release takes back the promise to a member, and those to other processes of the same instance.
func (p *promises) release(m member, instance *string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	group := p.made[m.group]
	before := len(group)
	delete(group, m.id)
	if instance != nil {
		maps.DeleteFunc(group, func(_ string, q promise) bool { return q.instance == *instance })
	}
	if len(group) < before {
		p.n -= before - len(group)
		close(p.changed)
		p.changed = make(chan struct{})
	}
}

// open returns until when promises bind that were made to other members in earlier generations, the
// zero time if there are none. Promises to members that have rejoined do not count. changed is
// closed when a promise is taken back.
func (p *promises) open(who member, generation int32, rejoined func(id string) bool, now time.Time) (until time.Time, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, q := range p.made[who.group] {
		if id != who.id && q.generation < generation && q.until.After(now) && q.until.After(until) && !rejoined(id) {
			until = q.until
		}
	}
	return until, p.changed
}

// answerHeartbeat answers a heartbeat by the facts replayed here, as long as no other broker can be
// the group's. A member gets a promise even if it is told to rejoin, because it keeps what it owns
// until it does.
func (s *shard) answerHeartbeat(req *kmsg.HeartbeatRequest) error {
	beat := heartbeatOf(req.MemberID, req.InstanceID, req.Generation)
	for {
		now := time.Now()
		if err := s.groups.mayConfirmAlone(now); err != nil {
			return err
		}
		im := s.groups.image()
		f, err := consumergroup.FactsAt(im, req.Group)
		if err != nil {
			return err
		}
		err = consumergroup.CheckHeartbeat(f, beat)
		if err != nil && !errors.Is(err, metadata.ErrRebalanceInProgress) {
			return err
		}
		s.promises.make(member{req.Group, req.MemberID}, req.InstanceID, req.Generation, now.Add(consumergroup.Grace(f, req.MemberID)), now)
		if s.groups.image() == im {
			return err // a relay that shows newer facts will find the promise
		}
	}
}

// endPromiseIfRejoined takes back the promise to a member whose join is accepted: its session begins
// anew at the coordinator. This happens only with the answer, because until then a member that
// rebalances cooperatively has given up nothing.
func (s *shard) endPromiseIfRejoined(req kmsg.Request, answer kmsg.Response) {
	if join, ok := req.(*kmsg.JoinGroupRequest); ok && answer.(*kmsg.JoinGroupResponse).ErrorCode == 0 {
		s.promises.release(member{join.Group, join.MemberID}, join.InstanceID)
	}
}

// endPromise takes back the promises to members whose request shows that they know of the next
// generation or that they leave.
func (s *shard) endPromise(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.SyncGroupRequest:
		s.promises.release(member{req.Group, req.MemberID}, req.InstanceID)
	case *kmsg.LeaveGroupRequest:
		s.promises.release(member{req.Group, req.MemberID}, nil)
		for _, m := range req.Members {
			s.promises.release(member{req.Group, m.MemberID}, m.InstanceID)
		}
	}
}

// awaitPromise waits until no promise is left that an assignment of req's generation would break.
// Meanwhile the member that waits for its assignment does not count as silent. If the group has
// gone on without the member, awaitPromise returns the error that the member is told instead: its
// assignment may have gone to somebody else by now.
func (s *shard) awaitPromise(ctx context.Context, req *kmsg.SyncGroupRequest) error {
	who := member{req.Group, req.MemberID}
	for waited := false; guard.PromiseKept.Holds(); waited = true {
		now := time.Now()
		if until, _ := s.promises.open(who, req.Generation, nobody, now); until.IsZero() && !waited {
			return nil // nearly always, and the facts of a thousand members are long to decode
		}
		f, err := consumergroup.FactsAt(s.groups.image(), req.Group)
		if err == nil && waited {
			err = consumergroup.CheckHeartbeat(f, heartbeatOf(req.MemberID, req.InstanceID, req.Generation))
		}
		if err != nil {
			return err
		}
		until, changed := s.promises.open(who, req.Generation, func(id string) bool { return consumergroup.Rejoined(f, id) }, now)
		if until.IsZero() {
			return nil
		}
		session := consumergroup.SessionTimeout(f, req.MemberID)
		s.groups.alive.queue(sign{who, s, req.InstanceID, req.Generation}, session, now)
		timer := time.NewTimer(min(until.Sub(now), max(session/4, time.Millisecond)))
		select {
		case <-timer.C:
		case <-changed:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return fmt.Errorf("%w: %w", metadata.ErrCoordinatorNotAvailable, context.Cause(ctx))
		}
	}
	return nil
}

// nobody reports that no member has rejoined.
func nobody(string) bool { return false }

func heartbeatOf(id string, instance *string, generation int32) consumergroup.Heartbeat {
	beat := consumergroup.Heartbeat{MemberID: id, Generation: generation}
	if instance != nil {
		beat.Instance = *instance
	}
	return beat
}
