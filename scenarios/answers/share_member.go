package answers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

type (
	shareHeartbeat = kmsg.ShareGroupHeartbeatRequest
	shareFetch     = kmsg.ShareFetchRequest
)

// These are the types of acknowledgement.
const gap, accept, release, reject, renew int8 = 0, 1, 2, 3, 4

// An ack acknowledges a range of offsets, with one type for all or one for each.
type ack = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch

func offsetsFrom(first, last int64, types ...int8) ack {
	return ack{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types}
}

// A worker builds the requests of a member of a share group, which reads partition 0 of the topic with the group's name.
// The cases pass session epochs explicitly.
type worker struct{ group, id string }

// twoWorkers returns two members, whose ids are UUIDs as in Java.
func twoWorkers(group string) (a, b worker) {
	return worker{group, "aaaaaaaaaaaaaaaaaaaaaA"}, worker{group, "bbbbbbbbbbbbbbbbbbbbbA"}
}

// starts returns the requests that create the topic with the batches 0-2 and 3-5, and then those of joins.
func (w worker) starts(configs ...string) []kmsg.Request {
	return slices.Concat(topic(w.group), requests(w.produce(), w.produce()), w.joins(append(configs, "share.auto.offset.reset=earliest")...))
}

// joins returns the requests that configure the group, and after which the member has the partition.
func (w worker) joins(configs ...string) []kmsg.Request {
	return requests(configureGroup(w.group, configs...), awaited{w.join(), "Partitions=[0]"})
}

// produce appends a batch of three records.
func (w worker) produce() kmsg.Request {
	return produceRequest(w.group, batchtest.NewBatch("a", "b", "c"))
}

// heartbeat returns a heartbeat. Without topics, the subscription stays as it is.
func (w worker) heartbeat(epoch int32, topics ...string) *shareHeartbeat {
	return &shareHeartbeat{Version: 1, GroupID: w.group, MemberID: w.id, MemberEpoch: epoch, SubscribedTopicNames: topics}
}

func (w worker) join(with ...func(*shareHeartbeat)) *shareHeartbeat {
	return changed(w.heartbeat(0, w.group), with)
}

func (w worker) leave() *shareHeartbeat { return w.heartbeat(-1) }

func (w worker) describe() kmsg.Request { return describeShareGroups(w.group) }

func describeShareGroups(groups ...string) *kmsg.ShareGroupDescribeRequest {
	return &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: groups}
}

// fetch returns a ShareFetch request that waits for records.
func (w worker) fetch(session int32, with ...func(*shareFetch)) *shareFetch {
	return changed(&shareFetch{
		Version: 2, GroupID: &w.group, MemberID: &w.id, ShareSessionEpoch: session,
		MaxWaitMillis: 10_000, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 500, BatchSize: 500,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: idOf(w.group), Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)}},
	}, with)
}

// briefly shortens the wait of a fetch that should find nothing.
func briefly(r *shareFetch) { r.MaxWaitMillis = 300 }

func atMost(records int32) func(*shareFetch) {
	return func(r *shareFetch) { r.MaxRecords, r.BatchSize = records, records }
}

// strictly makes MaxRecords a limit that the broker may not exceed (KIP-1206).
func strictly(r *shareFetch) { r.ShareAcquireMode = 1 }

func withAcknowledgements(acks ...ack) func(*shareFetch) {
	return func(r *shareFetch) {
		p := &r.Topics[0].Partitions[0]
		for _, a := range acks {
			p.AcknowledgementBatches = append(p.AcknowledgementBatches, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch(a))
		}
	}
}

func (w worker) acknowledge(session int32, acks ...ack) *kmsg.ShareAcknowledgeRequest {
	req := &kmsg.ShareAcknowledgeRequest{Version: 2, GroupID: &w.group, MemberID: &w.id, ShareSessionEpoch: session}
	if len(acks) > 0 {
		req.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: idOf(w.group), Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{AcknowledgementBatches: acks}}}}
	}
	return req
}

func (w worker) renew(session int32, acks ...ack) *kmsg.ShareAcknowledgeRequest {
	req := w.acknowledge(session, acks...)
	req.IsRenewAck = true
	return req
}

// describeShareOffsets asks for the start offset and lag of partition 0 of each topic. Without topics, it asks for all.
func describeShareOffsets(group string, topics ...string) *kmsg.DescribeShareGroupOffsetsRequest {
	g := kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: group}
	for _, name := range topics {
		g.Topics = append(g.Topics, kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: name, Partitions: []int32{0}})
	}
	return &kmsg.DescribeShareGroupOffsetsRequest{Version: 1, Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{g}}
}

func alterShareOffset(group, topic string, partition int32, offset int64) kmsg.Request {
	return &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{Partition: partition, StartOffset: offset}}}}}
}

func deleteShareOffsets(group, topic string) kmsg.Request {
	return &kmsg.DeleteShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: topic}}}
}
