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

// memberLeases records the memberships that the group coordinator has confirmed without the active coordinator.
// It grants a member lease when it accepts a commit, and when it responds to a heartbeat because the active
// coordinator does not. The active coordinator may learn of that activity late or never, and remove the member.
// So no assignment of a later generation is returned to another member before the lease has ended. A lease ends
// when the member has been inactive for its grace period (consumergroup.LeaseDuration), or has shown that it knows of
// the later generation. Responding to a member that it was removed does not end the lease, because the response
// may never arrive.
type memberLeases struct {
	mu      sync.Mutex                        // a leaf lock
	granted map[string]map[string]memberLease // by group and member
	n       int                               // number of leases
	sweepAt int                               // number of leases above which the expired ones are removed
	changed chan struct{}                     // closed and replaced when a lease is released early
}

type memberLease struct {
	generation int32
	instance   string
	until      time.Time
}

// minLeaseSweep is the number of leases up to which it is not worth removing the expired ones.
const minLeaseSweep = 1000

func newMemberLeases() *memberLeases {
	return &memberLeases{granted: map[string]map[string]memberLease{}, sweepAt: minLeaseSweep, changed: make(chan struct{})}
}

// grant guarantees a member of a generation that it keeps its partitions until the given time.
func (p *memberLeases) grant(m member, instance *string, generation int32, until, now time.Time) {
	q := memberLease{generation: generation, until: until}
	if instance != nil {
		q.instance = *instance
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	group := p.granted[m.group]
	if group == nil {
		group = map[string]memberLease{}
		p.granted[m.group] = group
	}
	p.n -= len(group)
	group[m.id] = q
	if p.n += len(group); p.n > p.sweepAt {
		p.sweep(now)
	}
}

// sweep removes the expired leases.
func (p *memberLeases) sweep(now time.Time) {
	p.n = 0
	for group, granted := range p.granted {
		maps.DeleteFunc(granted, func(_ string, q memberLease) bool { return !q.until.After(now) })
		if p.n += len(granted); len(granted) == 0 {
			delete(p.granted, group)
		}
	}
	p.sweepAt = max(minLeaseSweep, 2*p.n)
}

// release ends a member's lease, and the leases of all members with the same instance id.
func (p *memberLeases) release(m member, instance *string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	group := p.granted[m.group]
	before := len(group)
	delete(group, m.id)
	if instance != nil {
		maps.DeleteFunc(group, func(_ string, q memberLease) bool { return q.instance == *instance })
	}
	if len(group) < before {
		p.n -= before - len(group)
		close(p.changed)
		p.changed = make(chan struct{})
	}
}

// blockedUntil returns when the last lease ends that another member holds from an earlier generation, or the
// zero time if there is none. It ignores the leases of members that have rejoined. changed is closed when
// a lease is released.
func (p *memberLeases) blockedUntil(who member, generation int32, rejoined func(id string) bool, now time.Time) (until time.Time, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, q := range p.granted[who.group] {
		if id != who.id && q.generation < generation && q.until.After(now) && q.until.After(until) && !rejoined(id) {
			until = q.until
		}
	}
	return until, p.changed
}

// heartbeatLocally responds to a heartbeat from the replayed group metadata, as long as no other broker can be
// the group coordinator. A member gets a lease even if it is told to rejoin, because it keeps its partitions
// until it does.
func (s *shard) heartbeatLocally(req *kmsg.HeartbeatRequest) error {
	beat := heartbeatOf(req.MemberID, req.InstanceID, req.Generation)
	for {
		now := time.Now()
		if err := s.groups.mayConfirmAlone(now); err != nil {
			return err
		}
		im := s.groups.image()
		f, err := consumergroup.MetadataAt(im, req.Group)
		if err != nil {
			return err
		}
		err = consumergroup.CheckHeartbeat(f, beat)
		if err != nil && !errors.Is(err, metadata.ErrRebalanceInProgress) {
			return err
		}
		s.leases.grant(member{req.Group, req.MemberID}, req.InstanceID, req.Generation, now.Add(consumergroup.LeaseDuration(f, req.MemberID)), now)
		if s.groups.image() == im {
			return err // The image is unchanged, so a relay that returns newer metadata will see the lease.
		}
	}
}

// releaseLeaseIfRejoined releases the lease of a member whose join was accepted, because its session restarts
// at the active coordinator. This must wait for the response: until then, a member that rebalances
// cooperatively has not revoked any partition.
func (s *shard) releaseLeaseIfRejoined(req kmsg.Request, response kmsg.Response) {
	if join, ok := req.(*kmsg.JoinGroupRequest); ok && response.(*kmsg.JoinGroupResponse).ErrorCode == 0 {
		s.leases.release(member{join.Group, join.MemberID}, join.InstanceID)
	}
}

// releaseLeases releases the leases of members whose request shows that they know of the next generation or
// that they are leaving.
func (s *shard) releaseLeases(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.SyncGroupRequest:
		s.leases.release(member{req.Group, req.MemberID}, req.InstanceID)
	case *kmsg.LeaveGroupRequest:
		s.leases.release(member{req.Group, req.MemberID}, nil)
		for _, m := range req.Members {
			s.leases.release(member{req.Group, m.MemberID}, m.InstanceID)
		}
	}
}

// awaitLeases waits until no lease is left that an assignment of req's generation would violate. Meanwhile it
// keeps the session of the waiting member alive. If that member's generation has become outdated during the
// wait, awaitLeases returns the error to send instead of the assignment, because its partitions may belong to
// another member by now.
func (s *shard) awaitLeases(ctx context.Context, req *kmsg.SyncGroupRequest) error {
	who := member{req.Group, req.MemberID}
	for waited := false; guard.MemberLease.Holds(); waited = true {
		now := time.Now()
		if until, _ := s.leases.blockedUntil(who, req.Generation, noneRejoined, now); until.IsZero() && !waited {
			return nil // This common case avoids decoding the group metadata, which is slow for a large group.
		}
		f, err := consumergroup.MetadataAt(s.groups.image(), req.Group)
		if err == nil && waited {
			err = consumergroup.CheckHeartbeat(f, heartbeatOf(req.MemberID, req.InstanceID, req.Generation))
		}
		if err != nil {
			return err
		}
		until, changed := s.leases.blockedUntil(who, req.Generation, func(id string) bool { return consumergroup.KnowsGeneration(f, id) }, now)
		if until.IsZero() {
			return nil
		}
		session := consumergroup.SessionTimeout(f, req.MemberID)
		s.groups.alive.queue(activity{who, s, req.InstanceID, req.Generation}, session, now)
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

// noneRejoined is the predicate for blockedUntil that treats no member as having rejoined.
func noneRejoined(string) bool { return false }

func heartbeatOf(id string, instance *string, generation int32) consumergroup.Heartbeat {
	beat := consumergroup.Heartbeat{MemberID: id, Generation: generation}
	if instance != nil {
		beat.Instance = *instance
	}
	return beat
}
