package coordinator

import (
	"context"
	"errors"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A relayingBroker relays group requests as a group coordinator does: over one connection, to whichever node is
// active, with retries if there is no response.
type relayingBroker struct {
	*fakeBroker
	c *quorumClient
}

func (b *fakeBroker) relaying() *relayingBroker {
	return &relayingBroker{b, b.r.clients(b.host)}
}

// offsetsTopic returns a request to create __consumer_offsets with one partition.
func offsetsTopic(rf int16) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.Topics = 7, []kmsg.CreateTopicsRequestTopic{topicRequest(metadata.OffsetsTopic, 1, rf)}
	return req
}

func (b *relayingBroker) envelope(req kmsg.Request, newID string) *kmsg.EnvelopeRequest {
	env := kmsg.NewPtrEnvelopeRequest()
	env.RequestData = wire.AppendRequest(nil, wire.Header{ClientID: kmsg.StringPtr("client")}, req)[4:]
	relay := wire.Relay{Broker: b.id, NewMemberID: newID, ClientHost: "/10.0.0.1"}
	if t := b.image.Load().TopicByName(metadata.OffsetsTopic); t != nil {
		relay.LeaderEpoch = t.Partitions[0].LeaderEpoch
	}
	wire.PutRelay(env, relay)
	return env
}

// relay relays a request until the active node responds, and waits until this broker has applied the metadata offset
// that the response reflects. It returns nil if ctx ends.
func (b *relayingBroker) relay(ctx context.Context, req kmsg.Request, newID string) kmsg.Response {
	for ctx.Err() == nil {
		resp, err := b.c.clients[b.c.at.Load()].Do(ctx, b.envelope(req, newID))
		if err != nil || isNotController(resp) {
			b.c.nextNode()
			clock.Sleep(ctx, 5*time.Millisecond)
			continue
		}
		env := resp.(*kmsg.EnvelopeResponse)
		require.NoError(b.r.t, wire.Err(env.ErrorCode))
		inner := req.ResponseKind()
		_, err = wire.DecodeResponse(env.ResponseData, inner)
		require.NoError(b.r.t, err)
		shown, err := wire.MetadataOffsetOf(env)
		require.NoError(b.r.t, err)
		for b.image.Load().Offset() < shown && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		return inner
	}
	return nil
}

// A groupMember is a fake consumer.
type groupMember struct {
	b          *relayingBroker
	group, id  string
	newID      string
	metadata   []byte // the member's protocol metadata
	generation int32
	leader     bool
	members    []string // only known to the group leader
	version    int16
	assigned   string
}

func (b *relayingBroker) member(group, newID string) *groupMember {
	return &groupMember{b: b, group: group, newID: newID, metadata: []byte("orders of " + newID), version: 9}
}

// join joins the group. If the group requires a member id, it joins again with
// the id that it was given.
func (m *groupMember) join() error {
	err := m.joinOnce()
	if errors.Is(err, metadata.ErrMemberIDRequired) {
		return m.joinOnce()
	}
	return err
}

func (m *groupMember) joinOnce() error {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Version, req.Group, req.MemberID = m.version, m.group, m.id
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis, req.ProtocolType = 6000, 60_000, "consumer"
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: m.metadata}}
	resp, ok := m.b.relay(m.b.ctx, req, m.newID).(*kmsg.JoinGroupResponse)
	if !ok {
		return context.Canceled
	}
	err := wire.Err(resp.ErrorCode)
	if m.id == "" {
		m.id = resp.MemberID
	}
	if err == nil {
		m.id, m.generation, m.leader, m.members = resp.MemberID, resp.Generation, resp.LeaderID == resp.MemberID, nil
		for _, x := range resp.Members {
			m.members = append(m.members, x.MemberID)
		}
	}
	return err
}

// sync asks for the assignment. The group leader assigns to every member a text with the member's
// id.
func (m *groupMember) sync() error {
	req := kmsg.NewPtrSyncGroupRequest()
	req.Version, req.Group, req.MemberID, req.Generation = min(m.version, 5), m.group, m.id, m.generation
	req.ProtocolType, req.Protocol = kmsg.StringPtr("consumer"), kmsg.StringPtr("range")
	for _, id := range m.members {
		req.GroupAssignment = append(req.GroupAssignment, kmsg.SyncGroupRequestGroupAssignment{MemberID: id, MemberAssignment: []byte("for " + id)})
	}
	resp, ok := m.b.relay(m.b.ctx, req, "").(*kmsg.SyncGroupResponse)
	if !ok {
		return context.Canceled
	}
	m.assigned = string(resp.MemberAssignment)
	return wire.Err(resp.ErrorCode)
}

func (m *groupMember) heartbeat() error {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.Generation = min(m.version, 4), m.group, m.id, m.generation
	resp, ok := m.b.relay(m.b.ctx, req, "").(*kmsg.HeartbeatResponse)
	if !ok {
		return context.Canceled
	}
	return wire.Err(resp.ErrorCode)
}

func (m *groupMember) leave() error {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version, req.Group, req.MemberID = min(m.version, 5), m.group, m.id
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: m.id}}
	resp, ok := m.b.relay(m.b.ctx, req, "").(*kmsg.LeaveGroupResponse)
	if !ok {
		return context.Canceled
	}
	if m.version >= 3 && resp.ErrorCode == 0 {
		return wire.Err(resp.Members[0].ErrorCode)
	}
	return wire.Err(resp.ErrorCode)
}

// concurrently calls do for all members at the same time, and returns their errors.
func concurrently(do func(*groupMember) error, members ...*groupMember) []error {
	done := make([]chan error, len(members))
	for i, m := range members {
		done[i] = make(chan error, 1)
		go func() { done[i] <- do(m) }()
	}
	errs := make([]error, len(members))
	for i := range members {
		errs[i] = <-done[i]
	}
	return errs
}

// requireAll calls do for all members at the same time, and requires that every call succeeds.
func requireAll(do func(*groupMember) error, members ...*groupMember) {
	for i, err := range concurrently(do, members...) {
		require.NoError(members[0].b.r.t, err, members[i].newID)
	}
}
