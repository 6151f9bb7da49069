package consumergroup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// newGroup returns a group that does not exist yet, at the time epoch.
func newGroup(*testing.T) *Group {
	g, _ := Rebuild("orders", defaultConfig(), nil, 0, epoch)
	return g
}

func joinOf(token Token, id string) Join {
	return Join{
		Token: token, NewMemberID: id, SessionTimeout: time.Minute, RebalanceTimeout: time.Minute,
		ProtocolType: ConsumerProtocolType, Protocols: []Protocol{{"range", "orders"}},
	}
}

func TestAGroupThatDoesNotExistIsForgotten(t *testing.T) {
	g := newGroup(t)
	for _, r := range []Request{Heartbeat{Token: 1, MemberID: "a"}, Sync{Token: 2, MemberID: "a"}, Leave{4, []LeavingMember{{"a", ""}}}} {
		d := g.Handle(r, epoch)
		require.Len(t, d.Answers, 1)
		require.True(t, d.Propose == nil && d.Next.IsZero())
	}
	join := joinOf(5, "a")
	join.MemberID = "a"
	require.ErrorIs(t, g.Handle(join, epoch).Answers[0].Err, metadata.ErrUnknownMemberID)
	d := g.Handle(joinOf(6, "a"), epoch)
	require.NotEmpty(t, d.Propose, "the first valid join creates the group")
}

// Close responds to every waiting request, whatever it waits for.
func TestClose_FailsAllWaitingRequests(t *testing.T) {
	g := newGroup(t)
	g.Handle(joinOf(1, "a"), epoch)
	g.Committed(1, epoch)
	g.Handle(joinOf(2, "b"), epoch) // waits for a to rejoin
	g.Committed(2, epoch)
	rejoin := joinOf(3, "")
	rejoin.MemberID = "a"
	g.Handle(rejoin, epoch)                             // its response and that of b wait for the entry
	g.Handle(Heartbeat{Token: 4, MemberID: "a"}, epoch) // waits until the entry is committed
	told := map[Token]bool{}
	for _, a := range g.Close(metadata.ErrNotCoordinator) {
		require.ErrorIs(t, a.Err, metadata.ErrNotCoordinator)
		require.False(t, told[a.To], "told twice")
		told[a.To] = true
	}
	require.Equal(t, map[Token]bool{2: true, 3: true, 4: true}, told)
}

// The group coordinator changes while a proposal is in flight. Requests whose responses wait for the proposal
// succeed; the others have to be sent to the new group coordinator.
func TestMovedWhileAProposalIsUnderWay(t *testing.T) {
	g := newGroup(t)
	require.NotEmpty(t, g.Handle(joinOf(1, "a"), epoch).Propose)
	require.Equal(t, Decision{}, g.Handle(joinOf(2, "b"), epoch))
	require.Equal(t, Decision{}, g.Moved(epoch))
	d := g.Committed(7, epoch)
	require.Len(t, d.Answers, 2)
	require.Equal(t, Token(1), d.Answers[0].To)
	require.NoError(t, d.Answers[0].Err)
	require.Equal(t, int64(7), d.Answers[0].Offset)
	require.ErrorIs(t, d.Answers[1].Err, metadata.ErrNotCoordinator)
}

// Freeze does not pause the clock earlier than the last request, which proves that the group coordinator was reachable.
func TestFreeze_NotBeforeLastRequest(t *testing.T) {
	g := newGroup(t)
	now := epoch.Add(time.Hour)
	g.Handle(joinOf(1, "a"), now)
	d := g.Committed(1, now)
	next := d.Next
	g.Freeze(epoch)
	require.Zero(t, g.Tick(now.Add(24*time.Hour)).Next, "time stands still")
	require.Equal(t, next.Add(5*time.Second), g.Thaw(now.Add(5*time.Second)).Next)
}

// The offsets of an empty group expire based on the real time at which it became empty. A pause of the
// group's clock does not make them older.
func TestAGroupKnowsTheRealTimeSinceWhenItIsEmpty(t *testing.T) {
	g := newGroup(t)
	g.Handle(joinOf(1, "a"), epoch)
	g.Committed(1, epoch)
	g.Freeze(epoch)
	now := epoch.Add(8 * 24 * time.Hour)
	g.Thaw(now)
	require.NotEmpty(t, g.Handle(Leave{2, []LeavingMember{{"a", ""}}}, now).Propose)
	g.Committed(2, now)
	f, _ := g.Facts()
	require.Equal(t, Empty, f.State)
	require.Equal(t, now.UnixMilli(), f.Since)
}

// A member id contains its client's name, and has to fit into a protocol string.
func TestMemberIDFitsDespiteALongClientName(t *testing.T) {
	d := newGroup(t).Handle(joinOf(1, strings.Repeat("x", 1<<15)), epoch)
	require.Nil(t, d.Propose)
	require.ErrorIs(t, d.Answers[0].Err, metadata.ErrInvalidRequest)
}

// One goroutine decides for all groups, so no request may keep it busy. Each of these members knows
// thirty thousand protocols, and only the last one is common.
func TestJoinStaysFastWithManyProtocols(t *testing.T) {
	g := newGroup(t)
	offset := int64(0)
	join := func(token Token, id string) {
		r := joinOf(token, id)
		r.Protocols = nil
		for i := range 30_000 {
			r.Protocols = append(r.Protocols, Protocol{Name: fmt.Sprint(id, i)})
		}
		r.Protocols = append(r.Protocols, Protocol{Name: "range"})
		for d := g.Handle(r, epoch); d.Propose != nil; {
			offset++
			d = g.Committed(offset, epoch)
		}
	}
	join(1, "a")
	began := time.Now()
	join(2, "b")
	rejoin := joinOf(3, "")
	rejoin.MemberID = "a"
	for d := g.Handle(rejoin, epoch); d.Propose != nil; {
		offset++
		d = g.Committed(offset, epoch)
	}
	require.Less(t, time.Since(began), 5*time.Second)
	facts, _ := g.Facts()
	require.Equal(t, "range", facts.Protocol)
	require.Len(t, facts.Members, 2)
}

// A group fits into one entry, whatever its members' metadata and assignments. A request that would
// make it too large is rejected, and the other members continue.
func TestAGroupFitsIntoAnEntry(t *testing.T) {
	g, offset := newGroup(t), int64(0)
	settle := func(d Decision) (answers []Response) {
		for answers = d.Answers; d.Propose != nil; answers = append(answers, d.Answers...) {
			offset++
			require.LessOrEqual(t, len(AppendRecords(nil, d.Propose)), metadata.MaxGroupRecordBytes)
			d = g.Committed(offset, epoch)
		}
		facts, _ := g.Facts()
		require.LessOrEqual(t, len(AppendRecords(nil, SnapshotRecords(facts))), metadata.MaxGroupRecordBytes)
		return answers
	}
	joins := func(token Token, id, member string, size int) []Response {
		r := joinOf(token, id)
		r.MemberID, r.Protocols = member, []Protocol{{"range", strings.Repeat("x", size)}}
		return settle(g.Handle(r, epoch))
	}
	joins(1, "a", "", 1_500_000)
	joins(2, "b", "", 1_500_000)
	refused := joins(3, "c", "", 1_500_000)
	require.Len(t, refused, 1)
	require.ErrorIs(t, refused[0].Err, metadata.ErrGroupMaxSizeReached)
	require.ErrorContains(t, refused[0].Err, "4000000 are allowed")
	require.Len(t, joins(4, "", "a", 1_500_000), 2, "a and b are in the next generation")

	assigns := func(token Token, size int) []Response {
		return settle(g.Handle(Sync{Token: token, MemberID: "a", Generation: 2, Assignments: []Assignment{{"b", strings.Repeat("x", size)}}}, epoch))
	}
	require.ErrorIs(t, assigns(5, 1_100_000)[0].Err, metadata.ErrMessageTooLarge)
	require.NoError(t, assigns(6, 990_000)[0].Err)
	require.Len(t, settle(g.Handle(Sync{Token: 7, MemberID: "b", Generation: 2}, epoch))[0].Reply.(SyncReply).Assignment, 990_000)
}
