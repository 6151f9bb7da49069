package coordinator

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// DeleteGroups carries the metadata offset at which the broker checked the group. A runner that still holds a deleted
// group is replaced on the next request.
func TestDeleteGroup_ComparesOffset(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		deleted := func(group string, presumes int64) int16 {
			del := kmsg.NewPtrDeleteGroupsRequest()
			del.Version, del.Groups = 2, []string{group}
			wire.PutExpectedGroupOffset(del, presumes)
			env := kmsg.NewPtrEnvelopeRequest()
			env.RequestData = wire.AppendRequest(nil, wire.Header{}, del)[4:]
			answer := bs[0].others.do(bs[0].ctx, env).(*kmsg.EnvelopeResponse)
			require.NoError(t, wire.Err(answer.ErrorCode))
			resp := del.ResponseKind().(*kmsg.DeleteGroupsResponse)
			_, err := wire.DecodeResponse(answer.ResponseData, resp)
			require.NoError(t, err)
			return resp.Groups[0].ErrorCode
		}
		a, b := bs[0].member("billing", "a-1"), bs[0].member("billing", "b-1")
		require.NoError(t, a.join())
		working, _ := r.active().Image().Group("billing")
		require.NoError(t, a.leave())
		empty, _ := r.active().Image().Group("billing")
		b.version = 4 // the member first gets its id, and the runner stays to wait for its rejoin
		require.ErrorIs(t, b.joinOnce(), metadata.ErrMemberIDRequired)
		synctest.Wait()
		require.Len(t, r.active().active.Load().groups.runners, 1)
		require.Equal(t, wire.Code(metadata.ErrInvalidUpdateVersion), deleted("billing", working.Offset))
		require.Zero(t, deleted("billing", empty.Offset))
		require.Empty(t, r.active().Image().GroupIDs())
		require.Len(t, r.eventsOfKind(event.GroupDeleted), 1)
		require.Equal(t, wire.Code(metadata.ErrGroupIDNotFound), deleted("none", 0))
		require.Equal(t, wire.Code(metadata.ErrInvalidGroupID), deleted("", 0))

		require.ErrorIs(t, b.joinOnce(), metadata.ErrUnknownMemberID)
		b.id = ""
		require.NoError(t, b.join())
		require.EqualValues(t, 1, b.generation)
	})
}
