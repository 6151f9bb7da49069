package broker

import (
	"net"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/internal/observe/consumption"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// observeRequest shows a consumer's request to Config.Observer before it is handled. It returns the function that must
// see the response, or nil.
func (b *Broker) observeRequest(r *wire.Request) (responded func(kmsg.Response)) {
	switch req := r.Body.(type) {
	case *kmsg.OffsetCommitRequest:
		return b.observeCommit(r, req)
	case *kmsg.TxnOffsetCommitRequest:
		return b.observeTxnCommit(r, req)
	case *kmsg.OffsetFetchRequest:
		return b.observeOffsetFetch(r, req)
	}
	o := b.cfg.Observer.Consumers
	if o == nil {
		return nil
	}
	switch req := r.Body.(type) {
	case *kmsg.FetchRequest:
		if req.ReplicaID < 0 && (req.Version < 15 || req.ReplicaState.ID < 0) && b.fetches.InSequence(req) {
			observeFetch(o, senderOf(r, "", ""), b.Image(), req)
		}
	case *kmsg.ListOffsetsRequest:
		return observeListOffsets(o, senderOf(r, "", ""), req)
	case *kmsg.SyncGroupRequest:
		return b.observeSync(senderOf(r, req.Group, req.MemberID), req.Generation)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return b.observeHeartbeat(senderOf(r, req.Group, req.MemberID), req)
	}
	return nil
}

// withResponseObserver returns a reply that shows its response to responded, which may be nil, before the response is
// sent.
func withResponseObserver(reply wire.Reply, responded func(kmsg.Response)) wire.Reply {
	switch later := reply.Later; {
	case responded == nil:
	case later == nil:
		responded(reply.Response)
	default:
		reply.Later = func() kmsg.Response {
			resp := later()
			responded(resp)
			return resp
		}
	}
	return reply
}

func senderOf(r *wire.Request, group, member string) consumption.Sender {
	s := consumption.Sender{Group: group, Member: member}
	if r.ClientID != nil {
		s.ClientID = *r.ClientID
	}
	addr := r.Conn.RemoteAddr()
	if link, ok := addr.(interface{ HostName() string }); ok {
		s.Host = link.HostName()
	} else {
		s.Host, _, _ = net.SplitHostPort(addr.String())
	}
	return s
}

// topicName returns the name of a topic that a request gives by name or by id, or "" if the id is unknown.
func topicName(im *metadata.Image, name string, id metadata.UUID) string {
	if name == "" && im != nil {
		if t := im.TopicByID(id); t != nil {
			return t.Name
		}
	}
	return name
}

func observeFetch(o consumption.Observer, by consumption.Sender, im *metadata.Image, req *kmsg.FetchRequest) {
	for _, t := range req.Topics {
		topic := topicName(im, t.Topic, t.TopicID)
		for _, p := range t.Partitions {
			o.Fetching(by, consumption.Position{Topic: topic, Partition: p.Partition, Offset: p.FetchOffset})
		}
	}
}

func observeListOffsets(o consumption.Observer, by consumption.Sender, req *kmsg.ListOffsetsRequest) func(kmsg.Response) {
	latest := map[metadata.TopicPartition]bool{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			latest[metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.Timestamp == latestTimestamp
		}
	}
	return func(r kmsg.Response) {
		resp, ok := r.(*kmsg.ListOffsetsResponse)
		if !ok {
			return
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 && latest[metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}] {
					o.ListedLatest(by, consumption.Position{Topic: t.Topic, Partition: p.Partition, Offset: p.Offset})
				}
			}
		}
	}
}

func (b *Broker) observeSync(by consumption.Sender, generation int32) func(kmsg.Response) {
	return func(r kmsg.Response) {
		resp, ok := r.(*kmsg.SyncGroupResponse)
		if !ok || resp.ErrorCode != 0 {
			return
		}
		partitions := map[string][]int32{}
		var a kmsg.ConsumerMemberAssignment
		if a.ReadFrom(resp.MemberAssignment) == nil { // the assignment may be empty, or of another protocol type
			for _, t := range a.Topics {
				partitions[t.Topic] = append(partitions[t.Topic], t.Partitions...)
			}
		}
		b.cfg.Observer.Consumers.Assigned(by, generation, partitions, b.groups.Type(by.Group) == consumergroup.ConsumerGroup)
	}
}

func (b *Broker) observeHeartbeat(by consumption.Sender, req *kmsg.ConsumerGroupHeartbeatRequest) func(kmsg.Response) {
	add := func(list []consumption.Assigned, topic metadata.UUID, partitions []int32) []consumption.Assigned {
		name := topicName(b.Image(), "", topic)
		for _, p := range partitions {
			list = append(list, consumption.Assigned{Topic: name, TopicID: topic, Partition: p})
		}
		return list
	}
	var owned []consumption.Assigned
	if req.Topics != nil {
		owned = []consumption.Assigned{}
	}
	for _, t := range req.Topics {
		owned = add(owned, t.TopicID, t.Partitions)
	}
	succeeded := b.cfg.Observer.Consumers.Heartbeat(by, req.MemberEpoch, owned)
	return func(r kmsg.Response) {
		resp, ok := r.(*kmsg.ConsumerGroupHeartbeatResponse)
		if !ok || resp.ErrorCode != 0 || resp.MemberEpoch <= 0 || resp.Assignment == nil {
			return
		}
		assigned := []consumption.Assigned{}
		for _, t := range resp.Assignment.Topics {
			assigned = add(assigned, t.TopicID, t.Partitions)
		}
		succeeded(*resp.MemberID, resp.MemberEpoch, assigned)
	}
}

func (b *Broker) observeCommit(r *wire.Request, req *kmsg.OffsetCommitRequest) func(kmsg.Response) {
	var offsets []consumption.Position
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			offsets = append(offsets, consumption.Position{Topic: topicName(b.Image(), t.Topic, t.TopicID), Partition: p.Partition, Offset: p.Offset})
		}
	}
	done := b.committing(r, senderOf(r, req.Group, req.MemberID), consumption.Transaction{})
	return func(r kmsg.Response) {
		var codes []int16
		if resp, ok := r.(*kmsg.OffsetCommitResponse); ok {
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					codes = append(codes, p.ErrorCode)
				}
			}
		}
		done(byOutcome(offsets, codes))
	}
}

func (b *Broker) observeTxnCommit(r *wire.Request, req *kmsg.TxnOffsetCommitRequest) func(kmsg.Response) {
	var offsets []consumption.Position
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			offsets = append(offsets, consumption.Position{Topic: topicName(b.Image(), t.Topic, t.TopicID), Partition: p.Partition, Offset: p.Offset})
		}
	}
	done := b.committing(r, senderOf(r, req.Group, req.MemberID), consumption.Transaction{ID: req.TransactionalID, Epoch: req.ProducerEpoch})
	return func(r kmsg.Response) {
		var codes []int16
		if resp, ok := r.(*kmsg.TxnOffsetCommitResponse); ok {
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					codes = append(codes, p.ErrorCode)
				}
			}
		}
		done(byOutcome(offsets, codes))
	}
}

// committing tells the observer that a commit begins, and returns the function that reports its outcome.
func (b *Broker) committing(r *wire.Request, by consumption.Sender, in consumption.Transaction) func(acked, uncertain []consumption.Position) {
	done := func(_, _ []consumption.Position) {}
	if o := b.cfg.Observer.Consumers; o != nil {
		done = o.Committing(by, in)
	}
	return func(acked, uncertain []consumption.Position) {
		for _, at := range acked {
			b.traceOffset(r, trace.Entry{Kind: trace.Committed, Group: by.Group, Text: in.ID}, at)
		}
		done(acked, uncertain)
	}
}

func (b *Broker) observeOffsetFetch(r *wire.Request, req *kmsg.OffsetFetchRequest) func(kmsg.Response) {
	resumed := func(group, topic string, partition int32, offset int64) {
		b.traceOffset(r, trace.Entry{Kind: trace.Resumed, Group: group}, consumption.Position{Topic: topic, Partition: partition, Offset: offset})
	}
	return func(response kmsg.Response) {
		resp, ok := response.(*kmsg.OffsetFetchResponse)
		if !ok {
			return
		}
		for _, t := range resp.Topics { // before version 8
			for _, p := range t.Partitions {
				resumed(req.Group, t.Topic, p.Partition, p.Offset)
			}
		}
		for _, g := range resp.Groups {
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					resumed(g.Group, topicName(b.Image(), t.Topic, t.TopicID), p.Partition, p.Offset)
				}
			}
		}
	}
}

// traceOffset completes and reports an entry about a group's offset, unless the offset or its topic does not exist.
func (b *Broker) traceOffset(r *wire.Request, e trace.Entry, at consumption.Position) {
	if tap := b.cfg.Observer.Trace; tap.On() && at.Offset >= 0 && b.Image().TopicByName(at.Topic) != nil {
		e.Broker, e.Client, e.Topic, e.Partition, e.Next = b.cfg.ID, clientName(r), at.Topic, at.Partition, at.Offset
		tap.Add(e)
	}
}

// byOutcome sorts the offsets of a commit by their error codes, which are in the same order. It drops those that were
// certainly rejected.
func byOutcome(offsets []consumption.Position, codes []int16) (acked, uncertain []consumption.Position) {
	for i, code := range codes[:min(len(codes), len(offsets))] {
		switch code {
		case 0:
			acked = append(acked, offsets[i])
		case kerr.NotCoordinator.Code, kerr.CoordinatorNotAvailable.Code, kerr.RequestTimedOut.Code:
			uncertain = append(uncertain, offsets[i])
		}
	}
	return acked, uncertain
}
