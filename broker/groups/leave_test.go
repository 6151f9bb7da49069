package groups

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
)

// An admin client names one member twice, a static member by its instance id, and an unknown member. Whatever
// the active coordinator responds to a retry, the client gets the response of the first attempt.
func TestLeaveGroup_RetryGetsSameResponse(t *testing.T) {
	unknown, fenced := kerr.UnknownMemberID.Code, kerr.FencedInstanceID.Code
	groupMeta := &consumergroup.Metadata{Members: []consumergroup.Member{{ID: "a"}, {ID: "b", Instance: "till"}}}
	for copied, codes := range map[string][4]int16{
		"the original request": {0, unknown, 0, unknown},
		"a duplicate request":  {unknown, unknown, unknown, unknown},
		"a duplicate request after the static member has rejoined": {unknown, unknown, fenced, unknown},
	} {
		req := kmsg.NewPtrLeaveGroupRequest()
		req.Version = 5
		req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: "a"}, {MemberID: "a"}, {MemberID: "b", InstanceID: kmsg.StringPtr("till")}, {MemberID: "c"}}
		resp := req.ResponseKind().(*kmsg.LeaveGroupResponse)
		for i, m := range req.Members {
			resp.Members = append(resp.Members, kmsg.LeaveGroupResponseMember{MemberID: m.MemberID, InstanceID: m.InstanceID, ErrorCode: codes[i]})
		}
		leave{req: req, original: func() *consumergroup.Metadata { return groupMeta }, unnamed: map[int]bool{2: true}}.fixResponse(resp)
		require.Equal(t, []kmsg.LeaveGroupResponseMember{
			{MemberID: "a"}, {MemberID: "a", ErrorCode: unknown}, {InstanceID: kmsg.StringPtr("till")}, {MemberID: "c", ErrorCode: unknown},
		}, resp.Members, copied)
	}
}
