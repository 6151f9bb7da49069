package groups

// JoinGroup (key 11), versions 0 to 9; SyncGroup (14), 0 to 5; Heartbeat (12), 0 to 4; LeaveGroup
// (13), 0 to 5: the requests of a group's members. The group's broker passes them on to the active
// coordinator, which decides (coordinator/rpc_groups.go has the versions), and passes the answers
// back, see relay.go. An answer may take minutes: a join waits for all members. Meanwhile the
// connection's next request begins.
//
// A broker that is not the group's answers NOT_COORDINATOR. One that does not know yet what is
// committed answers COORDINATOR_LOAD_IN_PROGRESS, or REBALANCE_IN_PROGRESS to SyncGroup: until then
// the previous broker may accept a commit that survives, so nobody may learn of a newer generation.
// Such a broker relays heartbeats all the same, unlike Kafka's: while a new leader waits for its
// replicas, members must not seem to be silent.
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
	return g.relayed(ctx, r, req.Group, g.cfg.Relays, id)
}

// SyncGroup relays a member's request for its assignment, or the group leader's assignments for all
// members.
func (g *Groups) SyncGroup(ctx context.Context, r *wire.Request, req *kmsg.SyncGroupRequest) wire.Reply {
	if req.Version >= 5 && (req.ProtocolType == nil || req.Protocol == nil) {
		return groupRefusal(r, fmt.Errorf("%w: the member does not say which it follows", metadata.ErrInconsistentGroupProtocol))
	}
	return g.relayed(ctx, r, req.Group, g.cfg.Relays, "")
}

// LeaveGroup relays that members leave.
func (g *Groups) LeaveGroup(ctx context.Context, r *wire.Request, req *kmsg.LeaveGroupRequest) wire.Reply {
	leave := leaveOf(g.image(), req)
	reply := g.relayed(ctx, r, req.Group, g.cfg.Relays, "")
	relayed := reply.Later
	if relayed == nil {
		return reply
	}
	return wire.Reply{Later: func() kmsg.Response {
		resp := relayed()
		if answer, ok := resp.(*kmsg.LeaveGroupResponse); ok {
			leave.answer(answer)
		}
		return resp
	}}
}

// heartbeatPatience is how long a heartbeat waits for the active coordinator: far longer than an
// answer takes, and shorter than a client's other requests on the connection may be held up.
const heartbeatPatience = 100 * time.Millisecond

// Heartbeat relays a heartbeat. If the active coordinator does not answer for a moment, the broker
// answers by the facts replayed here, so that nothing stands still while the next one is elected.
// The sign of life is passed on later, and a new active coordinator gives every member a full
// session. But a broker that may have been silent for its own session answers
// COORDINATOR_NOT_AVAILABLE: the group may have another broker by now, and its members must look
// for it.
func (g *Groups) Heartbeat(ctx context.Context, r *wire.Request, req *kmsg.HeartbeatRequest) wire.Reply {
	return g.relayedOr(ctx, r, req.Group, g.cfg.Beats, "", heartbeatPatience, func() (kmsg.Response, error) {
		s, err := g.shards.Of(req.Group)
		if err != nil {
			return nil, err
		}
		if err := s.answerHeartbeat(req); err != nil {
			return nil, err
		}
		g.alive.queue(sign{member{req.Group, req.MemberID}, s, req.InstanceID, req.Generation}, 0, time.Now())
		return req.ResponseKind(), nil
	})
}

// relayed begins to relay a request, and replies when the answer is there. newMemberID is the id
// for a member that has none yet.
func (g *Groups) relayed(ctx context.Context, r *wire.Request, group string, channel Channel, newMemberID string) wire.Reply {
	if group == "" {
		return groupRefusal(r, metadata.ErrInvalidGroupID)
	}
	if _, err := g.shards.Loaded(ctx, group); err != nil {
		return groupRefusal(r, err)
	}
	return g.relayedOr(ctx, r, group, channel, newMemberID, 0, nil)
}

// relayedOr is relayed, but takes the answer from otherwise if relaying takes longer than patience,
// unless patience is 0. The shard may still be loading.
func (g *Groups) relayedOr(ctx context.Context, r *wire.Request, group string, channel Channel, newMemberID string,
	patience time.Duration, otherwise func() (kmsg.Response, error)) wire.Reply {
	if group == "" {
		return groupRefusal(r, metadata.ErrInvalidGroupID)
	}
	s, err := g.shards.Of(group)
	if err != nil {
		return groupRefusal(r, err)
	}
	relay := g.relay(s, channel, r)
	relay.NewMemberID = newMemberID
	answer := make(chan kmsg.Response, 1)
	go func() { // Later, which is always called, waits for it
		answer <- g.cfg.Guarded(r, func() kmsg.Response {
			resp, err := relay.doWithin(ctx, r.Body, patience)
			if errors.Is(err, errOutOfPatience) {
				resp, err = otherwise()
			}
			if err != nil {
				resp = groupError(r.Body, err)
			}
			expectedAnswer(resp)
			s.endPromiseIfRejoined(r.Body, resp)
			return resp
		})
	}()
	return wire.Reply{Later: func() kmsg.Response { return <-answer }}
}

func groupRefusal(r *wire.Request, err error) wire.Reply {
	return wire.Reply{Response: groupError(r.Body, err)}
}

// groupError answers a group's request with an error, and with nothing beside it that a client
// could take for a result.
func groupError(req kmsg.Request, err error) kmsg.Response {
	resp := wire.ErrorAnswer(req, codeFor(kmsg.Key(req.Key()), err))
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
