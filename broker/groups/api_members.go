package groups

// JoinGroup (key 11), versions 0 to 9; SyncGroup (14), 0 to 5; Heartbeat (12), 0 to 4; LeaveGroup
// (13), 0 to 5: the requests of a group's members. The group coordinator relays them to the active
// coordinator, which handles them (coordinator/rpc_groups.go lists the versions), and relays the responses
// back; see relay.go. A response may take minutes, because a join waits for all members. Meanwhile the
// connection's next request is handled.
//
// A broker that is not the group coordinator returns NOT_COORDINATOR. A group coordinator that is still
// loading returns COORDINATOR_LOAD_IN_PROGRESS, or REBALANCE_IN_PROGRESS for SyncGroup. Until it has loaded,
// its predecessor may accept a commit that survives, so no member may learn of a newer generation.
// Unlike in Kafka, a loading group coordinator still relays heartbeats, so that sessions do not time out
// while a new leader waits for its replicas.
//
// Left out: authorization. Version 5 of SyncGroup must name the protocol (KIP-559).

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// JoinGroup relays a join. A member that has no id yet is given one first.
func (g *Groups) JoinGroup(ctx context.Context, r *wire.Request, req *kmsg.JoinGroupRequest) wire.Reply {
	id := ""
	if req.MemberID == "" {
		client, instance := "", ""
		if r.ClientID != nil {
			client = *r.ClientID
		}
		if req.InstanceID != nil {
			instance = *req.InstanceID
		}
		id = g.newMemberID(cmp.Or(instance, client))
	}
	return g.startRelay(ctx, r, req.Group, g.cfg.Relays, id)
}

// SyncGroup relays a member's request for its assignment, or the group leader's assignments for all
// members.
func (g *Groups) SyncGroup(ctx context.Context, r *wire.Request, req *kmsg.SyncGroupRequest) wire.Reply {
	if req.Version >= 5 && (req.ProtocolType == nil || req.Protocol == nil) {
		return groupErrorReply(r, fmt.Errorf("%w: the request names no protocol type or no protocol", metadata.ErrInconsistentGroupProtocol))
	}
	return g.startRelay(ctx, r, req.Group, g.cfg.Relays, "")
}

// LeaveGroup relays a request to remove members from a group.
func (g *Groups) LeaveGroup(ctx context.Context, r *wire.Request, req *kmsg.LeaveGroupRequest) wire.Reply {
	leave := leaveOf(g.image(), req)
	reply := g.startRelay(ctx, r, req.Group, g.cfg.Relays, "")
	relayed := reply.Later
	if relayed == nil {
		return reply
	}
	return wire.Reply{Later: func() kmsg.Response {
		resp := relayed()
		if response, ok := resp.(*kmsg.LeaveGroupResponse); ok {
			leave.fixResponse(response)
		}
		return resp
	}}
}

// heartbeatTimeout is how long a heartbeat waits for the active coordinator. It is far longer than a normal
// round trip, but short enough not to delay the client's other requests on the connection too much.
const heartbeatTimeout = 100 * time.Millisecond

// Heartbeat relays a heartbeat. If the active coordinator does not respond within heartbeatTimeout, the broker
// responds from its replayed group metadata, so that consumers keep running during a coordinator election.
// The heartbeat is reported later, and a new active coordinator restarts every member's session timeout.
// A broker whose own session may have expired returns COORDINATOR_NOT_AVAILABLE instead: the group may have
// another group coordinator by now, and the members must look it up.
func (g *Groups) Heartbeat(ctx context.Context, r *wire.Request, req *kmsg.HeartbeatRequest) wire.Reply {
	return g.relayedOr(ctx, r, req.Group, g.cfg.Beats, "", heartbeatTimeout, func() (kmsg.Response, error) {
		s, err := g.shards.Of(req.Group)
		if err != nil {
			return nil, err
		}
		if err := s.heartbeatLocally(req); err != nil {
			return nil, err
		}
		g.alive.queue(activity{member: member{req.Group, req.MemberID}, shard: s, instance: req.InstanceID, generation: req.Generation}, 0, time.Now())
		return req.ResponseKind(), nil
	})
}

// startRelay starts relaying a request, and returns a Reply that waits for the response. newMemberID is the id
// for a member that has none yet.
func (g *Groups) startRelay(ctx context.Context, r *wire.Request, group string, channel Channel, newMemberID string) wire.Reply {
	if group == "" {
		return groupErrorReply(r, metadata.ErrInvalidGroupID)
	}
	s, err := g.shards.Loaded(ctx, group)
	if err == nil {
		err = s.checkClassicRequest(group, r.Body)
	}
	if err != nil {
		return groupErrorReply(r, err)
	}
	return g.relayedOr(ctx, r, group, channel, newMemberID, 0, nil)
}

// relayedOr is like relayed, but calls fallback for the response if relaying takes longer than timeout
// (0 means no timeout). The shard may still be loading.
func (g *Groups) relayedOr(ctx context.Context, r *wire.Request, group string, channel Channel, newMemberID string,
	timeout time.Duration, fallback func() (kmsg.Response, error)) wire.Reply {
	if group == "" {
		return groupErrorReply(r, metadata.ErrInvalidGroupID)
	}
	s, err := g.shards.Of(group)
	if err != nil {
		return groupErrorReply(r, err)
	}
	relay := g.relay(s, channel, r)
	relay.NewMemberID = newMemberID
	return g.inBackground(r, func() kmsg.Response {
		resp, err := relay.doWithin(ctx, r.Body, timeout)
		if errors.Is(err, errRelayTimeout) {
			resp, err = fallback()
		}
		if err != nil {
			resp = groupError(r.Body, err)
		}
		substituteCode(resp)
		s.releaseLeaseIfRejoined(r.Body, resp)
		return resp
	})
}

// inBackground starts respond at once, and returns a Reply that waits for it.
func (g *Groups) inBackground(r *wire.Request, respond func() kmsg.Response) wire.Reply {
	response := make(chan kmsg.Response, 1)
	go func() { response <- g.cfg.Guarded(r, respond) }() // Reply.Later, which is always called, waits for this goroutine.
	return wire.Reply{Later: func() kmsg.Response { return <-response }}
}

func groupErrorReply(r *wire.Request, err error) wire.Reply {
	return wire.Reply{Response: groupError(r.Body, err)}
}

// groupError returns the error response for a group request. It clears the fields that a client could
// mistake for a result.
func groupError(req kmsg.Request, err error) kmsg.Response {
	resp := wire.ErrorResponse(req, codeFor(kmsg.Key(req.Key()), err))
	switch resp := resp.(type) {
	case *kmsg.JoinGroupResponse:
		resp.Generation = -1
	case *kmsg.SyncGroupResponse:
		resp.ProtocolType, resp.Protocol = nil, nil
	case *kmsg.LeaveGroupResponse:
		resp.Members = []kmsg.LeaveGroupResponseMember{}
	}
	return resp
}
