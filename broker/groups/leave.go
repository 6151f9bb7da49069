package groups

import (
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A leave is a LeaveGroup request with the group metadata from the time it arrived. It makes retries safe: the
// active coordinator may receive the request twice, and by the second time the members have left and a static
// member may have joined again from a new process. So the request is given the ids of the original members, and
// an original member that is no longer in the group is reported as having left successfully.
type leave struct {
	req      *kmsg.LeaveGroupRequest
	original func() *consumergroup.Metadata // nil if the group did not exist; large, and seldom needed
	unnamed  map[int]bool                   // members whose ids the client did not name
}

// leaveOf returns the leave for a request. It fills in missing member ids in req, because an admin client
// names only the instance id of a static member.
func leaveOf(im *metadata.Image, req *kmsg.LeaveGroupRequest) leave {
	l := leave{req: req, unnamed: map[int]bool{}, original: sync.OnceValue(func() *consumergroup.Metadata {
		f, _ := consumergroup.MetadataAt(im, req.Group) // Undecodable metadata is treated like a missing group.
		return f
	})}
	for i := range req.Members {
		m := &req.Members[i]
		if m.MemberID == "" {
			m.MemberID = consumergroup.LeavingMemberID(l.original(), leaverOf(*m))
			l.unnamed[i] = true
		}
	}
	return l
}

// fixResponse rewrites the active coordinator's response to a retry into what the first attempt would have returned.
func (l leave) fixResponse(resp *kmsg.LeaveGroupResponse) {
	if l.req.Version < 3 { // These versions name one member and report its error at the top level.
		resp.ErrorCode = l.effectiveErrorCode(resp.ErrorCode, consumergroup.LeavingMember{MemberID: l.req.MemberID})
		return
	}
	left := map[string]bool{}
	for i := range min(len(resp.Members), len(l.req.Members)) {
		m, who := &resp.Members[i], leaverOf(l.req.Members[i])
		if !left[who.MemberID] { // a member that is named twice leaves once
			m.ErrorCode = l.effectiveErrorCode(m.ErrorCode, who)
			left[who.MemberID] = m.ErrorCode == 0
		}
		if l.unnamed[i] {
			m.MemberID = ""
		}
	}
}

// effectiveErrorCode returns 0 if the error code says that an original member is no longer in the group, and otherwise
// the code.
func (l leave) effectiveErrorCode(code int16, who consumergroup.LeavingMember) int16 {
	err := wire.Err(code)
	gone := errors.Is(err, metadata.ErrUnknownMemberID) || errors.Is(err, metadata.ErrFencedInstanceID)
	if gone && consumergroup.LeavingMemberID(l.original(), who) != "" {
		return 0
	}
	return code
}

func leaverOf(m kmsg.LeaveGroupRequestMember) consumergroup.LeavingMember {
	who := consumergroup.LeavingMember{MemberID: m.MemberID}
	if m.InstanceID != nil {
		who.Instance = *m.InstanceID
	}
	return who
}
