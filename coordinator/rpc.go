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

// handledInline reports whether requests with this key are handled on the goroutine that reads them. Heartbeats are
// most of an idle cluster's traffic, and their handler never blocks.
func handledInline(key int16) bool { return key == kmsg.BrokerHeartbeat.Int16() }

// Handle handles one request. A request that has to wait, for Raft or for a metadata change, waits on its own
// goroutine, and responses are sent in request order. So a long poll delays the responses to later requests on its
// connection, though not their effects. That is why brokers use one connection for heartbeats and another to fetch
// the metadata log. Only Envelope requests get their responses out of order, because a JoinGroup may wait for
// minutes, and a CreateTopics for slow disks.
func (n *Node) Handle(ctx context.Context, r *wire.Request) wire.Reply {
	switch req := r.Body.(type) {
	case *kmsg.ApiVersionsRequest:
		return wire.Reply{Response: apiVersions(req)}
	case *kmsg.FetchRequest:
		return n.replyAsync(r, func() kmsg.Response { return n.fetch(ctx, req) })
	case *kmsg.FetchSnapshotRequest:
		return wire.Reply{Response: n.fetchSnapshot(req)}
	case *kmsg.EnvelopeRequest:
		if op, ok := wire.ForwardedOpOf(req); ok {
			return n.handleForwarded(r, req, op)
		}
	}
	// Only the active coordinator handles the other requests.
	a := n.active.Load()
	if a == nil {
		return reject(r.Body, metadata.ErrNotController)
	}
	switch req := r.Body.(type) {
	case *kmsg.BrokerHeartbeatRequest:
		return a.heartbeat(r, req, time.Now())
	case *kmsg.BrokerRegistrationRequest:
		return n.replyAsync(r, func() kmsg.Response { return a.register(r.Conn, req) })
	case *kmsg.AlterPartitionRequest:
		return n.replyAsync(r, func() kmsg.Response { return a.alterPartition(req) })
	case *kmsg.AllocateProducerIDsRequest:
		return n.replyAsync(r, func() kmsg.Response { return a.allocateProducerIDs(req) })
	case *kmsg.EnvelopeRequest:
		relay, relayed, err := wire.RelayOf(req)
		switch {
		case err != nil:
			return reject(r.Body, err)
		case relayed:
			reply := n.replyAsync(r, func() kmsg.Response { return a.handleRelayed(ctx, req, relay) })
			reply.OutOfOrder = true
			return reply
		}
		reply := n.replyAsync(r, func() kmsg.Response { return a.envelope(req) })
		reply.OutOfOrder = true
		return reply
	case *kmsg.DescribeQuorumRequest:
		return n.replyAsync(r, func() kmsg.Response {
			resp, err := a.describeQuorum(req)
			if err != nil {
				return wire.ErrorResponse(req, wire.Code(err))
			}
			return resp
		})
	}
	return reject(r.Body, metadata.ErrUnsupportedVersion)
}

// replyAsync returns a reply whose response f computes on a goroutine that Close waits for.
func (n *Node) replyAsync(r *wire.Request, f func() kmsg.Response) wire.Reply {
	done := make(chan kmsg.Response, 1)
	if !n.spawn(func() { done <- f() }) {
		return reject(r.Body, metadata.ErrNotController)
	}
	return wire.Reply{Later: func() kmsg.Response { return <-done }}
}

func reject(req kmsg.Request, err error) wire.Reply {
	return wire.Reply{Response: wire.ErrorResponse(req, wire.Code(err))}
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
