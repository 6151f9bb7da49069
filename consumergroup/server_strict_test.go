package consumergroup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

func newStrictRig(t *testing.T) *rig {
	r := newRig(t)
	r.config.Strict = true
	return r
}

func (r *rig) joinByPattern(id, regex string) *consumer {
	c := r.newConsumer(id)
	c.Topics, c.Regex = []string{}, &regex
	require.NoError(r.t, c.beat())
	return c
}

func TestStrict_APatternsPartitionsComeWithALaterHeartbeat(t *testing.T) {
	require.Len(t, newRig(t).joinByPattern("a", "ord.*").owns, 4)

	r := newStrictRig(t)
	a := r.joinByPattern("a", "ord.*")
	require.Equal(t, []any{int32(1), 0}, []any{a.Epoch, len(a.owns)})
	require.NoError(t, a.beat())
	require.Equal(t, []any{int32(2), 4}, []any{a.Epoch, len(a.owns)})

	r.createTopic("ordinals", 1)
	r.wait(patternRefreshInterval)
	r.settle(a)
	require.Len(t, a.owns, 4, "the pattern was matched too recently")
	r.wait(time.Millisecond)
	renewal := a.request()
	renewal.RenewOnly = true
	require.NoError(t, r.heartbeat(renewal))
	require.False(t, OnlyRenews(r.stored, a.request(), r.config))
	require.NoError(t, a.beat())
	require.Len(t, a.owns, 5)
}

func TestStrict_APatternIsMatchedAgainForItsNextSubscriber(t *testing.T) {
	r := newStrictRig(t)
	r.createTopic("refunds", 1)
	a, b := r.joinByPattern("a", "ord.*"), r.joinByPattern("b", "ref.*")
	r.wait(patternRefreshInterval + time.Second)
	r.settle(a, b)
	require.Len(t, b.owns, 1)
	require.NoError(t, b.leave(LeaveEpoch))
	c := r.joinByPattern("c", "ref.*")
	r.wait(patternRefreshInterval + time.Second)
	r.settle(a, c)
	require.Len(t, c.owns, 1)

	r.createTopic("refusals", 1)
	r.failOver()
	r.settle(a, c)
	require.Equal(t, []int{4, 2}, []int{len(a.owns), len(c.owns)})
}

func TestStrict_ChangedTopicsWaitForAHeartbeat(t *testing.T) {
	r := newStrictRig(t)
	a := r.newConsumer("a")
	a.Topics = []string{"invoices", "orders", "refunds"}
	require.NoError(t, a.beat())
	require.False(t, AwaitsHeartbeat(r.stored, r.image))
	r.createTopic("invoices", 1)
	r.createTopic("refunds", 1)
	require.Equal(t, Stable, r.stored.State)
	require.True(t, AwaitsHeartbeat(r.stored, r.image))
	require.NoError(t, a.beat())
	require.Equal(t, []any{int32(3), 6}, []any{a.Epoch, len(a.owns)})
	r.deleteTopic("orders")
	require.True(t, AwaitsHeartbeat(r.stored, r.image))
}

func TestStrict_AShareGroupAssignsOnlyPartitionsWithState(t *testing.T) {
	r := newStrictRig(t)
	orders, a := r.image.TopicByName("orders").ID, r.newConsumer("a")
	a.Type = ShareGroup
	for _, step := range []struct{ initialized, epoch, owned int32 }{{0, 2, 0}, {0, 2, 0}, {3, 3, 3}, {0, 3, 3}, {4, 4, 4}} {
		require.Equal(t, r.stored != nil, AwaitsHeartbeat(r.stored, r.image))
		a.Initialized = map[metadata.UUID]int32{orders: step.initialized}
		require.NoError(t, a.beat())
		require.Equal(t, []int32{step.epoch, step.owned}, []int32{a.Epoch, int32(len(a.owns))})
		r.failOver()
	}
	require.False(t, AwaitsHeartbeat(r.stored, r.image))
}

func TestStrict_UniformDoesNotCopartition(t *testing.T) {
	r := newStrictRig(t)
	a, b := r.newConsumer("a"), r.newConsumer("b")
	a.Topics, b.Topics = []string{"invoices", "refunds"}, []string{"invoices", "refunds"}
	r.settle(a, b)
	r.createTopic("invoices", 2)
	r.createTopic("refunds", 2)
	r.settle(a, b)
	require.Equal(t, map[string][]int32{"invoices": {0, 1}}, ByName(a.owns))
}

func TestJoinToAConsumerGroup_ErrorsAreKafkas(t *testing.T) {
	r := newRig(t)
	r.join("a")
	join := func(j Join) Response {
		j.SessionTimeout, j.ProtocolType, j.IDRequired, j.Protocols = time.Minute, "consumer", true, []Protocol{{"range", ""}}
		return r.send(func(t Token) Request { j.Token = t; return j })
	}
	first := join(Join{NewMemberID: "b"})
	require.ErrorIs(t, first.Err, metadata.ErrMemberIDRequired, "the malformed subscription is read later")
	require.Equal(t, JoinReply{MemberID: "b"}, first.Reply)
	second := join(Join{MemberID: "b"})
	require.ErrorIs(t, second.Err, metadata.ErrInconsistentGroupProtocol)
	require.Equal(t, JoinReply{}, second.Reply)
}
