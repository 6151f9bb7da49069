package groups

// DescribeGroups (key 15), versions 0 to 6, returns the state, protocol and members of classic groups from the group
// metadata that this broker has replayed. Members that wait for their first generation are not in that
// metadata yet and are omitted. Subscriptions and assignments are included only while the group is Stable.
//
// Left out: authorization; a client that asks for the authorized operations gets all of them.
//
// Versions: 3 allowed operations; 4 static members; 5 flexible; 6 GROUP_ID_NOT_FOUND for a group
// that does not exist (KIP-1043), which earlier versions show as Dead.

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// groupOperations is the bit set of Kafka's ACL operations on a group: Read, Delete, Describe,
// DescribeConfigs and AlterConfigs.
const groupOperations int32 = 1<<3 | 1<<6 | 1<<8 | 1<<10 | 1<<11

// DescribeGroups describes groups for which this broker is the group coordinator.
func (g *Groups) DescribeGroups(ctx context.Context, req *kmsg.DescribeGroupsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
	resp.Groups = []kmsg.DescribeGroupsResponseGroup{}
	for _, id := range req.Groups {
		a, err := g.describeGroup(ctx, id)
		if err != nil {
			a.ErrorCode = wire.Code(err)
			if req.Version >= 6 {
				a.ErrorMessage = wire.Message(err)
			}
		}
		if a.State == consumergroup.Dead.String() && req.Version < 6 {
			a.ErrorCode = 0
		}
		if req.IncludeAuthorizedOperations && a.ErrorCode == 0 {
			a.AuthorizedOperations = groupOperations
		}
		resp.Groups = append(resp.Groups, a)
	}
	return resp
}

func (g *Groups) describeGroup(ctx context.Context, id string) (kmsg.DescribeGroupsResponseGroup, error) {
	a := kmsg.NewDescribeGroupsResponseGroup()
	a.Group, a.Members = id, []kmsg.DescribeGroupsResponseGroupMember{}
	s, err := g.shards.Loaded(ctx, id)
	if err != nil {
		return a, err
	}
	f, err := s.groupMetadata(g.image(), id)
	if err != nil {
		return a, err
	}
	switch {
	case f != nil && f.Type != consumergroup.ClassicGroup:
		a.State = consumergroup.Dead.String()
		return a, fmt.Errorf("%w: %q is a %v group, not a classic one", metadata.ErrGroupIDNotFound, id, f.Type)
	case f != nil:
		fillGroupDescription(&a, f)
	case s.exists(id):
		a.State = consumergroup.Empty.String()
	default:
		a.State = consumergroup.Dead.String()
		return a, groupNotFoundError(id)
	}
	return a, nil
}

func fillGroupDescription(g *kmsg.DescribeGroupsResponseGroup, f *consumergroup.Metadata) {
	g.State, g.ProtocolType = f.State.String(), f.ProtocolType
	stable := f.State == consumergroup.Stable
	if stable {
		g.Protocol = f.Protocol
	}
	for _, m := range f.Members {
		a := kmsg.NewDescribeGroupsResponseGroupMember()
		a.MemberID, a.ClientID, a.ClientHost = m.ID, m.ClientID, m.ClientHost
		a.ProtocolMetadata, a.MemberAssignment = []byte{}, []byte{}
		if m.Instance != "" {
			a.InstanceID = &m.Instance
		}
		if i := slices.IndexFunc(m.Protocols, func(p consumergroup.Protocol) bool { return p.Name == f.Protocol }); stable && i >= 0 {
			a.ProtocolMetadata, a.MemberAssignment = []byte(m.Protocols[i].Metadata), []byte(m.Assignment)
		}
		g.Members = append(g.Members, a)
	}
}
