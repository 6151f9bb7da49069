package coordinator

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles DeleteGroups (42), forwarded in an Envelope, for one group at a time. The group coordinator has
// already checked that the group is empty and has deleted its offsets. If the group has changed since, nothing is
// deleted and the response is INVALID_UPDATE_VERSION, after which the broker checks the group again.

func (a *activeCoordinator) deleteGroup(req *kmsg.DeleteGroupsRequest, propose proposer) (kmsg.Response, error) {
	presumed, err := wire.ExpectedGroupOffsetOf(req)
	if err == nil && len(req.Groups) != 1 {
		err = fmt.Errorf("%w: the request names %d groups, but must name exactly one", metadata.ErrInvalidRequest, len(req.Groups))
	}
	if err != nil {
		return nil, err
	}
	resp, g := req.ResponseKind().(*kmsg.DeleteGroupsResponse), kmsg.NewDeleteGroupsResponseGroup()
	_, err = propose(state.DeleteGroup{ID: req.Groups[0], Presumes: presumed})
	if errors.Is(err, metadata.ErrNotController) || errors.Is(err, metadata.ErrStaleBrokerEpoch) {
		return nil, err // this node does not know whether the group was deleted
	}
	g.Group, g.ErrorCode = req.Groups[0], wire.Code(err)
	resp.Groups = []kmsg.DeleteGroupsResponseGroup{g}
	return resp, nil
}
