package broker

// This file builds the responses for injected errors. Each is what the broker would send for a real failure, so a
// client cannot tell the difference.

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// ErrorAnswer returns the error response that this broker would send on listener if request failed with code. Request
// and response are frames without their length prefix. The result is nil if the request cannot be decoded, or if its
// response has no field for an error. ErrorAnswer never blocks.
func (b *Broker) ErrorAnswer(request []byte, listener string, code int16) []byte {
	h, req, err := wire.DecodeRequest(request)
	if err != nil {
		return nil
	}
	var resp kmsg.Response
	switch req := req.(type) {
	case *kmsg.FetchRequest:
		resp = b.fetches.errorResponse(req, code)
	case *kmsg.MetadataRequest:
		resp = b.metadataErrorResponse(req, listener, code)
	default:
		resp = wire.ErrorAnswer(req, code)
	}
	if resp == nil {
		return nil
	}
	return wire.AppendResponse(nil, h.CorrelationID, resp)[4:]
}

// errorResponse returns a response with code on every partition of a fetch. An incremental request lists only the
// changed partitions, so the partitions are taken from the session, which stays open.
func (server *fetchServer) errorResponse(req *kmsg.FetchRequest, code int16) kmsg.Response {
	if wire.ConcernsWholeFetch(code) {
		return wire.ErrorAnswer(req, code)
	}
	follower, epoch := fetcherOf(req)
	s, err := server.openSession(req, follower, epoch)
	if err != nil {
		return rejectFetch(req, err).Response
	}
	f := &fetch{server: server, session: s, full: true, visited: s.visited[:0]}
	defer f.finish()
	resp := req.ResponseKind().(*kmsg.FetchResponse)
	resp.SessionID, resp.Topics = s.id, []kmsg.FetchResponseTopic{}
	for _, p := range slices.SortedFunc(maps.Values(s.parts), byTopic) {
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].Topic != p.key.name || resp.Topics[n-1].TopicID != p.key.id {
			resp.Topics = append(resp.Topics, kmsg.FetchResponseTopic{Topic: p.key.name, TopicID: p.key.id})
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions = append(t.Partitions, p.errorResponse(code))
		s.push(p) // the next response must report that the error has ended
	}
	return resp
}

// fetcherOf returns the broker that fetches, -1 for a consumer, and its broker epoch.
func fetcherOf(req *kmsg.FetchRequest) (id int32, epoch int64) {
	if req.Version >= 15 {
		return max(req.ReplicaState.ID, -1), req.ReplicaState.Epoch
	}
	return max(req.ReplicaID, -1), -1
}

// errorResponse returns the partition's part of a response that carries only the error code.
func (p *fetchPartition) errorResponse(code int16) kmsg.FetchResponseTopicPartition {
	a := kmsg.NewFetchResponseTopicPartition()
	a.Partition, a.ErrorCode, a.HighWatermark = p.key.partition, code, -1
	a.AbortedTransactions, a.RecordBatches = noAborted, noRecords
	p.sentHW, p.sentLogStart = -1, -1
	return a
}

func byTopic(a, b *fetchPartition) int {
	return cmp.Or(strings.Compare(a.key.name, b.key.name), slices.Compare(a.key.id[:], b.key.id[:]), cmp.Compare(a.key.partition, b.key.partition))
}

// metadataErrorResponse lists the brokers as usual, and sets code on each topic, or on each partition if the error
// concerns the partition's leader. It returns nil if the response has no topic.
func (b *Broker) metadataErrorResponse(req *kmsg.MetadataRequest, listener string, code int16) kmsg.Response {
	if malformedMetadata(req) {
		return wire.ErrorAnswer(req, kerr.InvalidRequest.Code)
	}
	resp := b.metadataResponse(b.Image(), req, listener)
	if code == kerr.RebootstrapRequired.Code && req.Version >= 13 {
		resp.ErrorCode = code
		return resp
	}
	if len(resp.Topics) == 0 {
		return nil
	}
	for i := range resp.Topics {
		failTopic(&resp.Topics[i], code)
	}
	return resp
}

func failTopic(t *kmsg.MetadataResponseTopic, code int16) {
	switch code {
	case kerr.LeaderNotAvailable.Code, kerr.ListenerNotFound.Code, kerr.ReplicaNotAvailable.Code:
		if len(t.Partitions) > 0 {
			for i := range t.Partitions {
				t.Partitions[i].ErrorCode, t.Partitions[i].Leader = code, metadata.NoLeader
			}
			return
		}
	}
	t.ErrorCode, t.Partitions = code, []kmsg.MetadataResponseTopicPartition{}
}
