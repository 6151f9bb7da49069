package broker

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/wire"
)

// reply returns the answer, which lies in the buffer until it is written.
func (f *fetch) reply(r *wire.Request, req *kmsg.FetchRequest) wire.Reply {
	if f.buffer == nil {
		f.buffer = f.server.empties.get()
	}
	resp := &f.buffer.response
	*resp = kmsg.FetchResponse{Version: req.Version, SessionID: f.session.id, Topics: resp.Topics[:0]}
	hints := f.server.lookup.leaderHints(r)
	answered := f.answered()
	room := f.buffer.roomFor(len(answered))
	for i, p := range answered {
		if n := len(resp.Topics); n == 0 || p.key.topic() != (fetchKey{name: resp.Topics[n-1].Topic, id: resp.Topics[n-1].TopicID}) {
			resp.Topics = append(resp.Topics, kmsg.FetchResponseTopic{Topic: p.key.name, TopicID: p.key.id, Partitions: room[i:i]})
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions = append(t.Partitions, p.answer(&hints, req.Version))
		f.buffer.records = append(f.buffer.records, p.look.records)
	}
	for _, n := range hints.nodes {
		node := kmsg.NewFetchResponseBroker()
		node.NodeID, node.Host, node.Port, node.Rack = n.id, n.endpoint.Host, n.endpoint.Port, n.rack
		resp.Brokers = append(resp.Brokers, node)
	}
	return wire.Reply{Response: resp, Records: f.buffer.records, Release: f.buffer.release}
}

// answered returns the partitions that the answer names, grouped by topic and otherwise in the order in
// which they were looked at.
func (f *fetch) answered() []*fetchPartition {
	answered, topics := f.session.answered[:0], 0
	for _, p := range f.looked {
		if f.full || p.news() {
			if len(answered) == 0 || answered[len(answered)-1].key.topic() != p.key.topic() {
				topics++
			}
			answered = append(answered, p)
		}
	}
	f.session.answered = answered
	if topics > 2 { // a topic may come twice
		first := map[fetchKey]int{} // index of each topic's first partition
		for i, p := range slices.Backward(answered) {
			first[p.key.topic()] = i
		}
		if len(first) < topics {
			slices.SortStableFunc(answered, func(a, b *fetchPartition) int { return first[a.key.topic()] - first[b.key.topic()] })
		}
	}
	return answered
}

// news reports whether the fetcher has to hear of the partition. The last stable offset moves only with
// the high watermark or the log start.
func (p *fetchPartition) news() bool {
	l := &p.look
	return l.err != nil || l.diverging != nil || l.redirected || len(l.records) > 0 ||
		l.highWatermark != p.toldHW || l.logStart != p.toldLogStart
}

// Empty instead of null, since some clients fail on null.
var (
	noRecords = []byte{}
	noAborted = []kmsg.FetchResponseTopicPartitionAbortedTransaction{}
)

// answer returns the partition's part of the response, and remembers what the fetcher was told.
func (p *fetchPartition) answer(hints *leaderHints, version int16) kmsg.FetchResponseTopicPartition {
	l := &p.look
	a := kmsg.NewFetchResponseTopicPartition()
	a.Partition = p.key.partition
	a.HighWatermark, a.LastStableOffset, a.LogStartOffset = l.highWatermark, l.lastStable, l.logStart
	a.RecordBatches = noRecords
	if p.session.committed {
		a.AbortedTransactions = l.abortedTransactions()
	}
	p.toldHW, p.toldLogStart = l.highWatermark, l.logStart
	switch {
	case l.err != nil:
		a.ErrorCode = fetchCode(l.err)
		a.HighWatermark, a.LastStableOffset = -1, -1
		p.toldHW, p.toldLogStart = -1, -1
		if version >= 16 && hints.wanted(a.ErrorCode) {
			a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch = hints.leader(l.tp)
		}
	case l.diverging != nil:
		a.DivergingEpoch.Epoch, a.DivergingEpoch.EndOffset = l.diverging.Epoch, l.diverging.Offset
		p.toldHW, p.toldLogStart = -1, -1 // a follower that has to truncate ignores the rest
	case l.redirected:
		a.PreferredReadReplica = l.nearest
		p.toldHW, p.toldLogStart = -1, -1 // if it stays, the choice is made anew
	}
	return a
}

// abortedTransactions returns the list for a consumer with read_committed, which is never null.
func (l *look) abortedTransactions() []kmsg.FetchResponseTopicPartitionAbortedTransaction {
	list := make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(l.aborted))
	for i, a := range l.aborted {
		list[i].ProducerID, list[i].FirstOffset = a.ProducerID, a.FirstOffset
	}
	return list
}

// withhold returns the answer for a consumer whose quota has no room for what was read: an empty one.
// A session looks at the same partitions next time. One that was to begin does not, since its first
// answer has to name them all.
func (f *fetch) withhold(req *kmsg.FetchRequest) kmsg.Response {
	s := f.session
	f.buffer.startOver()
	f.bytes = 0
	f.release()
	for _, p := range f.looked {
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
