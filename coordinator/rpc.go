package coordinator

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// versions lists the versions of each API that a node accepts, and reports in ApiVersions.
var versions = []struct{ key, low, high int16 }{
	{key: 1, low: 12, high: 18}, // Fetch, of the metadata log only
	{key: 18, low: 0, high: 5},  // ApiVersions
	{key: 55, low: 0, high: 2},  // DescribeQuorum
	{key: 56, low: 2, high: 3},  // AlterPartition
	{key: 58, low: 0, high: 0},  // Envelope
	{key: 59, low: 0, high: 1},  // FetchSnapshot
	{key: 62, low: 0, high: 4},  // BrokerRegistration
	{key: 63, low: 0, high: 2},  // BrokerHeartbeat
	{key: 67, low: 0, high: 0},  // AllocateProducerIds
}

func acceptedVersions(key int16) (low, high int16, ok bool) {
	for _, v := range versions {
		if v.key == key {
			return v.low, v.high, true
		}
	}
	return 0, 0, false
}

// prompt reports whether requests with this key are handled by the goroutine that reads them. Heartbeats
// are most of what an idle cluster says, and their handler waits for nothing.
func prompt(key int16) bool { return key == kmsg.BrokerHeartbeat.Int16() }

// Handle answers one request. A request that has to wait, for Raft or for news, does so on a
// goroutine of its own, and its answer is sent in its turn. So a long poll holds back the answers
// to later requests on its connection, though not their effects. That is why brokers use one
// connection for heartbeats and another one to follow the metadata log. Only what comes in an Envelope is
// answered out of order: a JoinGroup may wait for minutes, and a CreateTopics for slow disks.
func (n *Node) Handle(ctx context.Context, r *wire.Request) wire.Reply {
	switch req := r.Body.(type) {
	case *kmsg.ApiVersionsRequest:
		return wire.Reply{Response: apiVersions(req)}
	case *kmsg.FetchRequest:
		return n.later(r, func() kmsg.Response { return n.fetch(ctx, req) })
	case *kmsg.FetchSnapshotRequest:
		return wire.Reply{Response: n.fetchSnapshot(req)}
	case *kmsg.EnvelopeRequest:
		if errand, ok := wire.ErrandOf(req); ok {
			return n.errand(r, req, errand)
		}
	}
	// Only the active coordinator answers the other requests.
	a := n.active.Load()
	if a == nil {
		return refuse(r.Body, metadata.ErrNotController)
	}
	switch req := r.Body.(type) {
	case *kmsg.BrokerHeartbeatRequest:
		return a.heartbeat(r, req, time.Now())
	case *kmsg.BrokerRegistrationRequest:
		return n.later(r, func() kmsg.Response { return a.register(r.Conn, req) })
	case *kmsg.AlterPartitionRequest:
		return n.later(r, func() kmsg.Response { return a.alterPartition(req) })
	case *kmsg.AllocateProducerIDsRequest:
		return n.later(r, func() kmsg.Response { return a.allocateProducerIDs(req) })
	case *kmsg.EnvelopeRequest:
		relay, relayed, err := wire.RelayOf(req)
		switch {
		case err != nil:
			return refuse(r.Body, err)
		case relayed:
			reply := n.later(r, func() kmsg.Response { return a.relayed(ctx, req, relay) })
			reply.OutOfOrder = true
			return reply
		}
		reply := n.later(r, func() kmsg.Response { return a.envelope(req) })
		reply.OutOfOrder = true
		return reply
	case *kmsg.DescribeQuorumRequest:
		return n.later(r, func() kmsg.Response {
			resp, err := a.describeQuorum(req)
			if err != nil {
				return wire.ErrorAnswer(req, wire.Code(err))
			}
			return resp
		})
	}
	return refuse(r.Body, metadata.ErrUnsupportedVersion)
}

// later carries out f on a goroutine that Close waits for.
func (n *Node) later(r *wire.Request, f func() kmsg.Response) wire.Reply {
	done := make(chan kmsg.Response, 1)
	if !n.spawn(func() { done <- f() }) {
		return refuse(r.Body, metadata.ErrNotController)
	}
	return wire.Reply{Later: func() kmsg.Response { return <-done }}
}

func refuse(req kmsg.Request, err error) wire.Reply {
	return wire.Reply{Response: wire.ErrorAnswer(req, wire.Code(err))}
}

func apiVersions(req *kmsg.ApiVersionsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.ApiVersionsResponse)
	for _, v := range versions {
		k := kmsg.NewApiVersionsResponseApiKey()
		k.ApiKey, k.MinVersion, k.MaxVersion = v.key, v.low, v.high
		resp.ApiKeys = append(resp.ApiKeys, k)
	}
	return resp
}
