package fetch

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/wire"
)

// reply builds the response. It uses the memory of f.buffer, which is released after the response is written.
func (f *fetch) reply(r *wire.Request, req *kmsg.FetchRequest) wire.Reply {
	if f.buffer == nil {
		f.buffer = f.server.emptyBuffers.get()
	}
	resp := &f.buffer.response
	*resp = kmsg.FetchResponse{Version: req.Version, SessionID: f.session.id, Topics: resp.Topics[:0]}
	hints := f.server.cfg.Lookup.LeaderHints(r)
	responsePartitions := f.responsePartitions()
	traceFetched(f.server.cfg.Trace, f.server.cfg.Self, r, responsePartitions)
	room := f.buffer.roomFor(len(responsePartitions))
	for i, p := range responsePartitions {
		if n := len(resp.Topics); n == 0 || p.key.topic() != (fetchKey{name: resp.Topics[n-1].Topic, id: resp.Topics[n-1].TopicID}) {
			resp.Topics = append(resp.Topics, kmsg.FetchResponseTopic{Topic: p.key.name, TopicID: p.key.id, Partitions: room[i:i]})
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions = append(t.Partitions, p.response(&hints, req.Version))
		f.buffer.records = append(f.buffer.records, p.read.records)
	}
	for _, n := range hints.Nodes {
		node := kmsg.NewFetchResponseBroker()
		node.NodeID, node.Host, node.Port, node.Rack = n.ID, n.Endpoint.Host, n.Endpoint.Port, n.Rack
		resp.Brokers = append(resp.Brokers, node)
	}
	return wire.Reply{Response: resp, Records: f.buffer.records, Release: f.buffer.release}
}

// responsePartitions returns the partitions to include in the response, grouped by topic and otherwise in the order
// in which they were read.
func (f *fetch) responsePartitions() []*fetchPartition {
	responsePartitions, topics := f.session.responsePartitions[:0], 0
	for _, p := range f.visited {
		if f.full || p.hasChanges() {
			if len(responsePartitions) == 0 || responsePartitions[len(responsePartitions)-1].key.topic() != p.key.topic() {
				topics++
			}
			responsePartitions = append(responsePartitions, p)
		}
	}
	f.session.responsePartitions = responsePartitions
	if topics > 2 { // with more than two runs of partitions, a topic may appear in two of them
		first := map[fetchKey]int{} // index of each topic's first partition
		for i, p := range slices.Backward(responsePartitions) {
			first[p.key.topic()] = i
		}
		if len(first) < topics {
			slices.SortStableFunc(responsePartitions, func(a, b *fetchPartition) int { return first[a.key.topic()] - first[b.key.topic()] })
		}
	}
	return responsePartitions
}

// hasChanges reports whether an incremental response must include the partition. The last stable offset needs no
// check, because it moves only with the high watermark or the log start offset.
func (p *fetchPartition) hasChanges() bool {
	l := &p.read
	return l.err != nil || l.diverging != nil || l.redirected || len(l.records) > 0 ||
		l.highWatermark != p.sentHW || l.logStart != p.sentLogStart
}

// Empty instead of null, since some clients fail on null.
var (
	noRecords = []byte{}
	noAborted = []kmsg.FetchResponseTopicPartitionAbortedTransaction{}
)

// response returns the partition's part of the response, and records the offsets that were sent.
func (p *fetchPartition) response(hints *hosted.LeaderHints, version int16) kmsg.FetchResponseTopicPartition {
	l := &p.read
	a := kmsg.NewFetchResponseTopicPartition()
	a.Partition = p.key.partition
	a.HighWatermark, a.LastStableOffset, a.LogStartOffset = l.highWatermark, l.lastStable, l.logStart
	a.RecordBatches = noRecords
	if p.session.readCommitted {
		a.AbortedTransactions = l.abortedTransactions()
	}
	p.sentHW, p.sentLogStart = l.highWatermark, l.logStart
	switch {
	case l.err != nil:
		a.ErrorCode = fetchCode(l.err)
		a.HighWatermark, a.LastStableOffset = -1, -1
		p.sentHW, p.sentLogStart = -1, -1
		if version >= 16 && hints.AppliesTo(a.ErrorCode) {
			a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch = hints.Leader(l.tp)
		}
	case l.diverging != nil:
		a.DivergingEpoch.Epoch, a.DivergingEpoch.EndOffset = l.diverging.Epoch, l.diverging.Offset
		p.sentHW, p.sentLogStart = -1, -1 // a follower that has to truncate ignores these offsets, so send them again
	case l.redirected:
		a.PreferredReadReplica = l.nearest
		p.sentHW, p.sentLogStart = -1, -1 // if the consumer keeps fetching here, its replica is chosen again
	}
	return a
}

// abortedTransactions returns the list for a consumer with read_committed, which is never null.
func (s *readState) abortedTransactions() []kmsg.FetchResponseTopicPartitionAbortedTransaction {
	list := make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(s.aborted))
	for i, a := range s.aborted {
		list[i].ProducerID, list[i].FirstOffset = a.ProducerID, a.FirstOffset
	}
	return list
}

// throttledResponse returns an empty response for a consumer whose quota does not allow the records that were read.
// An existing session reads the same partitions again next time. A new session is discarded, because its first
// response must list all partitions.
func (f *fetch) throttledResponse(req *kmsg.FetchRequest) kmsg.Response {
	s := f.session
	f.buffer.reset()
	f.bytes = 0
	f.release()
	for _, p := range f.visited {
		s.push(p)
	}
	if f.full && s.id != 0 {
		f.server.sessions.remove(s.id, s.follower)
		s.id = 0
	}
	resp := req.ResponseKind().(*kmsg.FetchResponse)
	resp.SessionID, resp.Topics = s.id, []kmsg.FetchResponseTopic{}
	return resp
}
