package groups

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func billing(id string) member { return member{"billing", id} }

// blockedFor returns for how long leases delay a member's assignment of a generation.
func (l *memberLeases) blockedFor(who member, generation int32, rejoined ...string) time.Duration {
	until, _ := l.blockedUntil(who, generation, func(id string) bool { return slices.Contains(rejoined, id) }, time.Now())
	if until.IsZero() {
		return 0
	}
	return time.Until(until)
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// withLeases runs f in virtual time, with a lease of ten seconds for member a in generation 1.
func withLeases(t *testing.T, f func(t *testing.T, p *memberLeases)) {
	synctest.Test(t, func(t *testing.T) {
		p := newMemberLeases()
		p.grant(billing("a"), memberLease{generation: 1, until: time.Now().Add(10 * time.Second)}, time.Now())
		f(t, p)
	})
}

func TestLease_BlocksOthersInLaterGenerations(t *testing.T) {
	withLeases(t, func(t *testing.T, p *memberLeases) {
		require.Equal(t, 10*time.Second, p.blockedFor(billing("b"), 2))
		require.Equal(t, 10*time.Second, p.blockedFor(billing("b"), 7))
		require.Zero(t, p.blockedFor(billing("b"), 1), "an assignment of the same generation violates no lease")
		require.Zero(t, p.blockedFor(billing("a"), 2), "a member's own lease does not block it")
		require.Zero(t, p.blockedFor(member{"shipping", "b"}, 2), "a lease does not block another group")
		require.Zero(t, p.blockedFor(billing("b"), 2, "a"), "the holder has rejoined")

		p.grant(billing("c"), memberLease{generation: 1, until: time.Now().Add(4 * time.Second)}, time.Now())
		require.Equal(t, 10*time.Second, p.blockedFor(billing("b"), 2), "the last one to end counts")
		require.Equal(t, 4*time.Second, p.blockedFor(billing("b"), 2, "a"))
		time.Sleep(10*time.Second - time.Nanosecond)
		require.Equal(t, time.Nanosecond, p.blockedFor(billing("b"), 2))
		time.Sleep(time.Nanosecond)
		until, _ := p.blockedUntil(billing("b"), 2, noneRejoined, time.Now())
		require.Zero(t, until, "the lease has expired")
	})
}

func TestLease_ReplacedByNewLease(t *testing.T) {
	withLeases(t, func(t *testing.T, p *memberLeases) {
		time.Sleep(3 * time.Second)
		p.grant(billing("a"), memberLease{generation: 2, until: time.Now().Add(10 * time.Second)}, time.Now())
		require.Zero(t, p.blockedFor(billing("b"), 2))
		require.Equal(t, 10*time.Second, p.blockedFor(billing("b"), 3))
	})
}

func TestLease_Release(t *testing.T) {
	withLeases(t, func(t *testing.T, p *memberLeases) {
		_, changed := p.blockedUntil(billing("b"), 2, noneRejoined, time.Now())
		p.release(billing("c"), nil)
		p.release(member{"shipping", "a"}, nil)
		require.False(t, isClosed(changed), "releasing other members changes nothing")
		require.Equal(t, 10*time.Second, p.blockedFor(billing("b"), 2))
		p.release(billing("a"), nil)
		require.True(t, isClosed(changed), "waiters are woken")
		require.Zero(t, p.blockedFor(billing("b"), 2))
		_, changed = p.blockedUntil(billing("b"), 2, func(string) bool { return false }, time.Now())
		require.False(t, isClosed(changed), "the next wait gets a new channel")
	})
}

// A restarted static member has a new member id, and also releases the lease of its old id.
func TestLease_ReleasedByRestartedStaticMember(t *testing.T) {
	withLeases(t, func(t *testing.T, p *memberLeases) {
		till, scale := "till", "scale"
		in := time.Now().Add(20 * time.Second)
		p.release(billing("a"), nil)
		p.grant(billing("till-1"), memberLease{generation: 1, instance: till, until: in}, time.Now())
		p.grant(member{"shipping", "till-1"}, memberLease{generation: 1, instance: till, until: in}, time.Now())
		p.grant(billing("scale-1"), memberLease{generation: 1, instance: scale, until: in.Add(-time.Second)}, time.Now())
		_, changed := p.blockedUntil(billing("b"), 2, noneRejoined, time.Now())
		p.release(billing("till-2"), &till)
		require.True(t, isClosed(changed))
		require.Equal(t, 19*time.Second, p.blockedFor(billing("b"), 2), "another instance")
		require.Equal(t, 20*time.Second, p.blockedFor(member{"shipping", "b"}, 2), "another group")
		p.release(billing("scale-2"), nil)
		require.Equal(t, 19*time.Second, p.blockedFor(billing("b"), 2), "the release named no instance id")
	})
}

// A request releases a lease only if it shows that the member knows of the next generation or is leaving.
func TestLease_ReleasedBySyncOrLeave(t *testing.T) {
	join, sync, beat, commit := kmsg.NewPtrJoinGroupRequest(), kmsg.NewPtrSyncGroupRequest(), kmsg.NewPtrHeartbeatRequest(), kmsg.NewPtrOffsetCommitRequest()
	join.Group, join.MemberID = "billing", "a"
	sync.Group, sync.MemberID = "billing", "a"
	beat.Group, beat.MemberID = "billing", "a"
	commit.Group, commit.MemberID = "billing", "a"
	left, others, all := kmsg.NewPtrLeaveGroupRequest(), kmsg.NewPtrLeaveGroupRequest(), kmsg.NewPtrLeaveGroupRequest()
	left.Group, left.MemberID = "billing", "a"
	others.Group, others.Members = "billing", []kmsg.LeaveGroupRequestMember{{MemberID: "c"}, {MemberID: "d"}}
	all.Group, all.Members = "billing", []kmsg.LeaveGroupRequestMember{{MemberID: "c"}, {MemberID: "a"}}
	for _, c := range []struct {
		name string
		req  kmsg.Request
		back bool
	}{
		{"a join, which may fail", join, false}, {"a sync", sync, true}, {"the member leaves", left, true}, {"the member leaves with others", all, true},
		{"others leave", others, false}, {"a heartbeat", beat, false}, {"a commit", commit, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			withLeases(t, func(t *testing.T, p *memberLeases) {
				s := &shard{leases: p}
				s.releaseLeases(c.req)
				require.Equal(t, c.back, p.blockedFor(billing("b"), 2) == 0)
			})
		})
	}
}

// The only response that releases a lease is that to an accepted join.
func TestLease_ReleasedByAcceptedJoin(t *testing.T) {
	beat, join := &kmsg.HeartbeatRequest{Group: "billing", MemberID: "a"}, &kmsg.JoinGroupRequest{Group: "billing", MemberID: "a"}
	for _, code := range []int16{0, 15, 16, 22, 25, 27, 79, 82} {
		t.Run(fmt.Sprint(code), func(t *testing.T) {
			withLeases(t, func(t *testing.T, p *memberLeases) {
				s := &shard{leases: p}
				s.releaseLeaseIfRejoined(beat, &kmsg.HeartbeatResponse{ErrorCode: code})
				require.Equal(t, 10*time.Second, p.blockedFor(billing("b"), 2))
				s.releaseLeaseIfRejoined(join, &kmsg.JoinGroupResponse{ErrorCode: code})
				require.Equal(t, code == 0, p.blockedFor(billing("b"), 2) == 0)
			})
		})
	}
}

// Expired leases are removed when there are many leases. An unexpired lease is never removed.
func TestLease_ExpiredOnesAreSwept(t *testing.T) {
	withLeases(t, func(t *testing.T, p *memberLeases) {
		for i := range minLeaseSweep - 1 {
			p.grant(billing(fmt.Sprint(i)), memberLease{generation: 1, until: time.Now().Add(time.Second)}, time.Now())
		}
		require.Equal(t, minLeaseSweep, p.n)
		time.Sleep(time.Second)
		p.grant(member{"shipping", "first"}, memberLease{generation: 1, until: time.Now().Add(2 * time.Second)}, time.Now())
		require.Equal(t, 2, p.n)
		require.Len(t, p.granted["billing"], 1)
		require.Equal(t, 9*time.Second, p.blockedFor(billing("b"), 2))
		for i := range 3 * minLeaseSweep {
			p.grant(billing(fmt.Sprint(i)), memberLease{generation: 1, until: time.Now().Add(time.Second)}, time.Now())
		}
		require.Equal(t, 3*minLeaseSweep+2, p.n, "none of them is over")
		p.release(billing("0"), nil)
		require.Equal(t, 3*minLeaseSweep+1, p.n)
		time.Sleep(20 * time.Second)
		p.sweep(time.Now())
		require.Empty(t, p.granted)
		require.Zero(t, p.n)
	})
}

// noneRejoined is the predicate for blockedUntil that treats no member as having rejoined.
func noneRejoined(string) bool { return false }
