package consumergroup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

func (r *rig) joinShareGroup(id string) *consumer {
	c := r.newConsumer(id)
	c.Type = ShareGroup
	require.NoError(r.t, c.beat())
	return c
}

func TestShareGroup_RejectsTheClassicProtocol(t *testing.T) {
	r := newRig(t)
	a := r.joinShareGroup("a")
	recorded := len(r.records)

	require.ErrorIs(t, r.joinClassic("b").Err, metadata.ErrInconsistentGroupProtocol)
	require.ErrorIs(t, r.send(func(t Token) Request { return Join{Token: t, NewMemberID: "b"} }).Err, metadata.ErrInvalidSessionTimeout)
	for _, id := range []string{"a", "b"} {
		require.ErrorIs(t, r.heartbeatClassic(id, a.Epoch), metadata.ErrUnknownMemberID)
		require.ErrorIs(t, r.send(func(t Token) Request { return Sync{Token: t, MemberID: id, Generation: a.Epoch} }).Err, metadata.ErrUnknownMemberID)
		left := r.send(func(t Token) Request { return Leave{Token: t, Members: []LeavingMember{{MemberID: id}}} })
		require.NoError(t, left.Err)
		require.ErrorIs(t, left.Reply.(LeaveReply)[0].Err, metadata.ErrUnknownMemberID)
	}
	require.Len(t, r.records, recorded)
}

func TestShareGroup_RemovesAMemberWhenItsSessionEnds(t *testing.T) {
	r := newRig(t)
	session := r.config.Share.SessionTimeout
	r.joinShareGroup("a")
	r.wait(time.Second)
	r.joinShareGroup("b")

	r.wait(session - time.Second - time.Millisecond)
	require.Len(t, r.stored.Members, 2)
	r.wait(time.Millisecond)
	require.Len(t, r.stored.Members, 1)
	require.Equal(t, "b", r.stored.Members[0].ID)
	r.wait(time.Second)
	require.Empty(t, r.stored.Members)
	require.Equal(t, ShareGroup, r.stored.Type)
}
