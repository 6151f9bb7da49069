package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestGroupVersionsOfHeartbeat(t *testing.T) {
	inEveryVersion(t, kmsg.Heartbeat, func(q *groupClient, v int16) {
		group := groupName("beat", v)
		member, generation := q.join(group)
		beat := func(change func(*kmsg.HeartbeatRequest)) int16 {
			req := kmsg.NewPtrHeartbeatRequest()
			req.Version, req.Group, req.MemberID, req.Generation = v, group, member, generation
			change(req)
			return mustRequest[*kmsg.HeartbeatResponse](q.T, q.coordinatorClient(req.Group), req).ErrorCode
		}
		q.requireCode(nil, beat(func(*kmsg.HeartbeatRequest) {}), "while the assignment is awaited")
		q.requireCode(kerr.InvalidGroupID, beat(func(r *kmsg.HeartbeatRequest) { r.Group = "" }))
		q.requireCode(kerr.UnknownMemberID, beat(func(r *kmsg.HeartbeatRequest) { r.Group = "nobody" }))
		q.requireCode(kerr.UnknownMemberID, beat(func(r *kmsg.HeartbeatRequest) { r.MemberID = "me" }))
		q.requireCode(kerr.IllegalGeneration, beat(func(r *kmsg.HeartbeatRequest) { r.Generation-- }))
		if v >= 3 {
			q.requireCode(kerr.UnknownMemberID, beat(func(r *kmsg.HeartbeatRequest) { r.InstanceID = kmsg.StringPtr("i") }))
		}
		joined := requestAsync[*kmsg.JoinGroupResponse](q.newCoordinatorClient(group), joinRequest(3, group, ""))
		time.Sleep(time.Second)
		q.requireCode(kerr.RebalanceInProgress, beat(func(*kmsg.HeartbeatRequest) {}))
		q.leave(group, member)
		q.requireCode(nil, (<-joined).ErrorCode)
	})
}

func TestGroupVersionsOfLeaveGroup(t *testing.T) {
	inEveryVersion(t, kmsg.LeaveGroup, func(q *groupClient, v int16) {
		group := groupName("leave", v)
		leave := func(group string, members ...kmsg.LeaveGroupRequestMember) *kmsg.LeaveGroupResponse {
			req := kmsg.NewPtrLeaveGroupRequest()
			req.Version, req.Group, req.Members, req.MemberID = v, group, members, members[0].MemberID
			return mustRequest[*kmsg.LeaveGroupResponse](q.T, q.coordinatorClient(group), req)
		}
		me := kmsg.LeaveGroupRequestMember{MemberID: "me"}
		resp := leave("", me)
		q.requireCode(kerr.InvalidGroupID, resp.ErrorCode)
		require.Empty(q, resp.Members)
		member, _ := q.join(group)
		for _, group := range []string{"nobody", group} {
			resp = leave(group, me)
			if v < 3 {
				q.requireCode(kerr.UnknownMemberID, resp.ErrorCode)
				continue
			}
			q.requireCode(nil, resp.ErrorCode)
			require.Equal(q, []kmsg.LeaveGroupResponseMember{{MemberID: "me", ErrorCode: kerr.UnknownMemberID.Code}}, resp.Members)
		}
		if v < 3 {
			resp = leave(group, kmsg.LeaveGroupRequestMember{MemberID: member})
			q.requireCode(nil, resp.ErrorCode)
			require.Empty(q, resp.Members)
			return
		}
		static := joinRequest(5, groupName("static", v), "")
		static.InstanceID = kmsg.StringPtr("i")
		first := mustRequest[*kmsg.JoinGroupResponse](q.T, q.coordinatorClient(static.Group), static)
		q.requireCode(nil, first.ErrorCode)
		unknown := kerr.UnknownMemberID.Code
		instance := func(id, i string) kmsg.LeaveGroupRequestMember {
			return kmsg.LeaveGroupRequestMember{MemberID: id, InstanceID: &i}
		}
		response := func(id, i string, code int16) kmsg.LeaveGroupResponseMember {
			return kmsg.LeaveGroupResponseMember{MemberID: id, InstanceID: &i, ErrorCode: code}
		}
		resp = leave(static.Group, instance("", "j"), instance("x", "i"), instance("", "i"), instance(first.MemberID, "i"))
		q.requireCode(nil, resp.ErrorCode)
		require.Equal(q, []kmsg.LeaveGroupResponseMember{
			response("", "j", unknown), response("x", "i", kerr.FencedInstanceID.Code), response("", "i", 0), response(first.MemberID, "i", unknown),
		}, resp.Members)

		given := mustRequest[*kmsg.JoinGroupResponse](q.T, q.coordinatorClient(group), joinRequest(4, group, ""))
		q.requireCode(kerr.MemberIDRequired, given.ErrorCode)
		resp = leave(group, kmsg.LeaveGroupRequestMember{MemberID: given.MemberID}, kmsg.LeaveGroupRequestMember{MemberID: member})
		require.Equal(q, []kmsg.LeaveGroupResponseMember{{MemberID: given.MemberID}, {MemberID: member}}, resp.Members, "a pending member can leave too")
	})
}
