package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/kafka/heartbeat"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles JoinGroup (11), SyncGroup (14), Heartbeat (12), LeaveGroup (13), ConsumerGroupHeartbeat (68)
// and ShareGroupHeartbeat (76) in any version, sent in an Envelope with a wire.Relay.
//
// The envelope of the response carries the metadata offset up to which the response
// reflects committed changes. NOT_COORDINATOR in the inner response means that the relaying broker is not the group
// coordinator. NOT_CONTROLLER in the envelope means that this node is no longer active or that the connection is
// closing; whether the request was executed is then unknown, and the broker retries it on the next node. An offset
// commit also keeps its member alive: the broker relays it as a Heartbeat and ignores the response.

// handleRelayed executes a request that a group coordinator has relayed.
func (a *activeCoordinator) handleRelayed(ctx context.Context, req *kmsg.EnvelopeRequest, relay wire.Relay) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.EnvelopeResponse)
	h, body, err := wire.DecodeRequest(req.RequestData)
	if err != nil {
		resp.ErrorCode = wire.Code(fmt.Errorf("%w: %w", metadata.ErrInvalidRequest, err))
		return resp
	}
	client := ""
	if h.ClientID != nil {
		client = *h.ClientID
	}
	sender, _ := permit.ClientOf(req)
	q := relayedRequest{a.groups, ctx, relay, client, sender, heartbeat.InitializedOf(req)}
	inner, offset, err := q.respond(body)
	if err == nil && (a.ctx.Err() != nil || ctx.Err() != nil) {
		err = fmt.Errorf("%w: the node lost leadership, or the connection is closing", metadata.ErrNotController)
	}
	if err != nil {
		resp.ErrorCode = wire.Code(err)
		return resp
	}
	resp.ResponseData = wire.AppendResponse(nil, h.CorrelationID, inner)[4:]
	wire.PutMetadataOffset(resp, offset)
	return resp
}

// A relayedRequest holds the context of one request that a group coordinator has relayed.
type relayedRequest struct {
	groups *groupManager
	ctx    context.Context
	relay  wire.Relay
	client string
	sender acl.Client // only in a cluster with an authorizer

	initialized map[metadata.UUID]int32 // only for a heartbeat of a strict share group
}

// respond converts a Kafka request for the group's state machine, and converts the result to a Kafka response. It
// also returns the metadata offset that the response reflects.
func (rr relayedRequest) respond(body kmsg.Request) (kmsg.Response, int64, error) {
	switch req := body.(type) {
	case *kmsg.JoinGroupRequest:
		resp, offset := rr.join(req)
		return resp, offset, nil
	case *kmsg.SyncGroupRequest:
		resp, offset := rr.sync(req)
		return resp, offset, nil
	case *kmsg.HeartbeatRequest:
		resp, offset := rr.heartbeat(req)
		return resp, offset, nil
	case *kmsg.LeaveGroupRequest:
		resp, offset := rr.leave(req)
		return resp, offset, nil
	case *kmsg.ConsumerGroupHeartbeatRequest, *kmsg.ShareGroupHeartbeatRequest:
		resp, offset := rr.memberHeartbeat(req)
		return resp, offset, nil
	case *kmsg.AlterShareGroupOffsetsRequest: // The group coordinator sets the offsets; only the group is needed here.
		a := rr.dispatch(req.GroupID, func(t consumergroup.Token) consumergroup.Request {
			return consumergroup.EnsureEmpty{Token: t, Type: consumergroup.ShareGroup}
		})
		return &kmsg.AlterShareGroupOffsetsResponse{ErrorCode: wire.Code(a.Err), ErrorMessage: wire.Message(a.Err)}, a.Offset, nil
	}
	return nil, 0, fmt.Errorf("%w: API key %d, relayed for a group", metadata.ErrUnsupportedVersion, body.Key())
}

func (rr relayedRequest) dispatch(group string, request func(consumergroup.Token) consumergroup.Request) consumergroup.Response {
	a := rr.groups.dispatch(rr.ctx, group, rr.relay, request)
	if errors.Is(a.Err, metadata.ErrGroupMaxSizeReached) || errors.Is(a.Err, metadata.ErrMessageTooLarge) {
		rr.reportTooLarge(group, a.Err)
	}
	return a
}

// reportTooLarge emits an event when a request exceeds a size limit of its group, because the error code alone does
// not say which limit was hit.
func (rr relayedRequest) reportTooLarge(group string, why error) {
	n, host := rr.groups.a.n, strings.TrimPrefix(rr.relay.ClientHost, "/")
	n.cfg.Observer.Events.Emit(event.Event{
		Kind: event.ClientRefused, Node: event.CoordinatorNode(n.cfg.ID), Part: -1, Once: event.RefusalKey(host, rr.client, "room in "+group),
		Data: map[string]any{"client": fmt.Sprintf("%s (%s)", host, rr.client), "what": "a group request over a size limit", "why": why.Error()},
	})
}

func (rr relayedRequest) join(req *kmsg.JoinGroupRequest) (kmsg.Response, int64) {
	resp := req.ResponseKind().(*kmsg.JoinGroupResponse)
	j := consumergroup.Join{
		MemberID: req.MemberID, NewMemberID: rr.relay.NewMemberID, Instance: orEmpty(req.InstanceID),
		ClientID: rr.client, ClientHost: rr.relay.ClientHost,
		SessionTimeout: fromMillis(req.SessionTimeoutMillis), RebalanceTimeout: fromMillis(req.RebalanceTimeoutMillis),
		ProtocolType: req.ProtocolType, IDRequired: req.Version >= 4, SkipsAssignment: req.Version >= 9, Sequence: rr.relay.Sequence,
	}
	if req.Version == 0 {
		j.RebalanceTimeout = j.SessionTimeout
	}
	for _, p := range req.Protocols {
		j.Protocols = append(j.Protocols, consumergroup.Protocol{Name: p.Name, Metadata: string(p.Metadata)})
	}
	var a consumergroup.Response
	if j.MemberID == "" && j.NewMemberID == "" {
		a.Err = fmt.Errorf("%w: the relaying broker did not generate a member id", metadata.ErrInvalidRequest)
	} else {
		a = rr.dispatch(req.Group, func(t consumergroup.Token) consumergroup.Request { j.Token = t; return j })
	}
	resp.ErrorCode, resp.MemberID, resp.Generation = wire.Code(a.Err), req.MemberID, -1
	if r, ok := a.Reply.(consumergroup.JoinReply); ok {
		fillJoinResponse(resp, req.Version, r, a.Err)
	} else if req.Version < 7 {
		resp.Protocol = kmsg.StringPtr("")
	}
	return resp, a.Offset
}

// fillJoinResponse fills in a JoinGroup response. Before version 7, a missing protocol is "" instead of null.
func fillJoinResponse(resp *kmsg.JoinGroupResponse, version int16, r consumergroup.JoinReply, err error) {
	resp.MemberID = r.MemberID
	if err != nil {
		if version < 7 {
			resp.Protocol = kmsg.StringPtr("")
		}
		return
	}
	resp.Generation, resp.LeaderID, resp.SkipAssignment = r.Generation, r.Leader, r.SkipAssignment
	resp.Protocol, resp.ProtocolType = &r.Protocol, &r.ProtocolType
	resp.Members = []kmsg.JoinGroupResponseMember{}
	for _, m := range r.Members {
		x := kmsg.NewJoinGroupResponseMember()
		x.MemberID, x.InstanceID, x.ProtocolMetadata = m.ID, heartbeat.NilIfEmpty(m.Instance), []byte(m.Metadata)
		resp.Members = append(resp.Members, x)
	}
}

func (rr relayedRequest) sync(req *kmsg.SyncGroupRequest) (kmsg.Response, int64) {
	resp := req.ResponseKind().(*kmsg.SyncGroupResponse)
	s := consumergroup.Sync{
		MemberID: req.MemberID, Instance: orEmpty(req.InstanceID), Generation: req.Generation,
		ProtocolType: orEmpty(req.ProtocolType), Protocol: orEmpty(req.Protocol),
	}
	for _, a := range req.GroupAssignment {
		s.Assignments = append(s.Assignments, consumergroup.Assignment{Member: a.MemberID, Bytes: string(a.MemberAssignment)})
	}
	a := rr.dispatch(req.Group, func(t consumergroup.Token) consumergroup.Request { s.Token = t; return s })
	resp.ErrorCode, resp.MemberAssignment = wire.Code(a.Err), []byte{}
	if r, ok := a.Reply.(consumergroup.SyncReply); ok && a.Err == nil {
		resp.ProtocolType, resp.Protocol, resp.MemberAssignment = &r.ProtocolType, &r.Protocol, []byte(r.Assignment)
	}
	return resp, a.Offset
}

func (rr relayedRequest) heartbeat(req *kmsg.HeartbeatRequest) (kmsg.Response, int64) {
	resp := req.ResponseKind().(*kmsg.HeartbeatResponse)
	h := consumergroup.Heartbeat{MemberID: req.MemberID, Instance: orEmpty(req.InstanceID), Generation: req.Generation, Age: rr.relay.Age}
	a := rr.dispatch(req.Group, func(t consumergroup.Token) consumergroup.Request { h.Token = t; return h })
	resp.ErrorCode = wire.Code(a.Err)
	return resp, a.Offset
}

// memberHeartbeat returns a response that has only the error. The group coordinator has validated the request, and
// fills in the rest.
func (rr relayedRequest) memberHeartbeat(req kmsg.Request) (kmsg.Response, int64) {
	h := heartbeat.Read(req)
	h.MemberID, h.ClientID, h.ClientHost = cmp.Or(h.MemberID, rr.relay.NewMemberID), rr.client, rr.relay.ClientHost
	h.Sequence, h.RenewOnly, h.Age, h.Initialized = rr.relay.Sequence, rr.relay.RenewOnly, rr.relay.Age, rr.initialized
	a := rr.dispatch(h.Group, func(t consumergroup.Token) consumergroup.Request {
		rr.groups.noteSubscriber(h, rr.sender)
		h.Token = t
		return h.MemberHeartbeat
	})
	resp := req.ResponseKind()
	code, message := heartbeat.Result(resp)
	*code, *message = wire.Code(a.Err), wire.Message(a.Err)
	return resp, a.Offset
}

func (rr relayedRequest) leave(req *kmsg.LeaveGroupRequest) (kmsg.Response, int64) {
	resp := req.ResponseKind().(*kmsg.LeaveGroupResponse)
	l := consumergroup.Leave{}
	for _, m := range req.Members {
		l.Members = append(l.Members, consumergroup.LeavingMember{MemberID: m.MemberID, Instance: orEmpty(m.InstanceID)})
	}
	if req.Version < 3 {
		l.Members = []consumergroup.LeavingMember{{MemberID: req.MemberID}}
	}
	a := rr.dispatch(req.Group, func(t consumergroup.Token) consumergroup.Request { l.Token = t; return l })
	resp.ErrorCode = wire.Code(a.Err)
	results, _ := a.Reply.(consumergroup.LeaveReply)
	for _, r := range results {
		if req.Version < 3 {
			resp.ErrorCode = wire.Code(r.Err) // the error of the only member
			break
		}
		m := kmsg.NewLeaveGroupResponseMember()
		m.MemberID, m.InstanceID, m.ErrorCode = r.MemberID, heartbeat.NilIfEmpty(r.Instance), wire.Code(r.Err)
		resp.Members = append(resp.Members, m)
	}
	return resp, a.Offset
}

func fromMillis(ms int32) time.Duration { return time.Duration(ms) * time.Millisecond }

// orEmpty returns the value of a nullable string, or "" for null.
func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
