package broker

// ListOffsets (key 2), versions 1 to 11: where a partition's log starts and ends, the first record
// that is not older than a timestamp, and the first record with the largest timestamp (-3). Only
// committed records are found.
//
// The end is the high watermark. For read_committed it is the last stable offset, and a search that lands at or
// beyond it finds nothing. A new leader that does not know the previous leader's high watermark yet returns
// OFFSET_NOT_AVAILABLE (KIP-207; LEADER_NOT_AVAILABLE before version 5), so that the end never moves backwards.
// Followers are treated like clients. A debugging tool (replica id -2) may ask any replica where its own log starts
// and ends.
//
// There is no tiered storage: the earliest local offset (-4) is the earliest offset, and the newest
// tiered one (-5) and the earliest pending upload (-6) do not exist and are -1. Other negative
// timestamps get UNSUPPORTED_VERSION.
//
// Version 2 adds the isolation level; 4 leader epochs; 6 the flexible encoding; 7, 8, 9 and 11 one special timestamp
// each; and 10 a timeout, which is not needed here.

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// Special timestamps, which represent a position in the log.
const (
	latestTimestamp        = -1
	earliestTimestamp      = -2
	maxTimestamp           = -3
	earliestLocalTimestamp = -4
	latestTieredTimestamp  = -5
	pendingUploadTimestamp = -6
)

// debuggingReplica is the replica id of a tool that compares replicas.
const debuggingReplica = -2

func (b *Broker) listOffsets(req *kmsg.ListOffsetsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
	im := b.Image()
	asked := map[metadata.TopicPartition]int{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			asked[metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}]++
		}
	}
	responded := map[metadata.TopicPartition]bool{}
	for _, t := range req.Topics {
		topic := kmsg.NewListOffsetsResponseTopic()
		topic.Topic = t.Topic
		for _, p := range t.Partitions {
			var a kmsg.ListOffsetsResponseTopicPartition
			switch id := (metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}); {
			case responded[id]:
				continue
			case asked[id] > 1:
				a = kmsg.NewListOffsetsResponseTopicPartition()
				a.ErrorCode = kerr.InvalidRequest.Code // as in Kafka: it is not clear which of them is meant
				responded[id] = true
			default:
				a = listOffset(b.lookup, im, t.Topic, p, req)
			}
			a.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, a)
		}
		if len(topic.Partitions) > 0 {
			resp.Topics = append(resp.Topics, topic)
		}
	}
	return resp
}

func listOffset(lookup *hosted.Lookup, im *metadata.Image, topic string, p kmsg.ListOffsetsRequestTopicPartition, req *kmsg.ListOffsetsRequest) kmsg.ListOffsetsResponseTopicPartition {
	a := kmsg.NewListOffsetsResponseTopicPartition()
	r, _, err := lookup.Replica(im, hosted.ByName(topic), p.Partition)
	if err == nil && req.ReplicaID == debuggingReplica && (p.Timestamp == latestTimestamp || p.Timestamp == earliestTimestamp) {
		a.Offset, a.LeaderEpoch, err = r.OwnOffset(p.CurrentLeaderEpoch, p.Timestamp == latestTimestamp)
	} else if err == nil {
		var at partition.TimedOffset
		at, err = offsetAt(r, p.Timestamp, p.CurrentLeaderEpoch, req.Version)
		if err == nil && req.IsolationLevel == fetch.ReadCommitted {
			at, err = stableOnly(r, p, at)
		}
		a.Offset, a.Timestamp, a.LeaderEpoch = at.Offset, at.Timestamp, at.LeaderEpoch
	}
	if err != nil {
		a.Offset, a.Timestamp, a.LeaderEpoch = -1, -1, -1
		if a.ErrorCode = wire.Code(err); a.ErrorCode == kerr.OffsetNotAvailable.Code && req.Version < 5 {
			a.ErrorCode = kerr.LeaderNotAvailable.Code
		}
	}
	return a
}

// offsetAt returns the offset that a timestamp asks for. Its Timestamp is set only if a record was
// searched for.
func offsetAt(r *replication.Replica, timestamp int64, currentEpoch int32, version int16) (at partition.TimedOffset, err error) {
	at = partition.NoTimedOffset
	if low, special := lowestVersion(timestamp); special && version < low {
		return at, fmt.Errorf("%w: timestamp %d needs version %d of ListOffsets", metadata.ErrUnsupportedVersion, timestamp, low)
	}
	switch timestamp {
	case latestTimestamp:
		at.Offset, at.LeaderEpoch, err = r.EndOffset(currentEpoch)
	case earliestTimestamp, earliestLocalTimestamp:
		at.Offset, at.LeaderEpoch, err = r.StartOffset(currentEpoch)
	case latestTieredTimestamp, pendingUploadTimestamp:
		_, _, err = r.StartOffset(currentEpoch) // only for its error, if this broker does not lead
	case maxTimestamp:
		return r.OffsetOfMaxTime(currentEpoch)
	default:
		if timestamp < 0 {
			return at, fmt.Errorf("%w: timestamp %d", metadata.ErrUnsupportedVersion, timestamp)
		}
		return r.OffsetForTime(currentEpoch, timestamp)
	}
	return at, err
}

// stableOnly adjusts the result of offsetAt for read_committed.
func stableOnly(r *replication.Replica, p kmsg.ListOffsetsRequestTopicPartition, at partition.TimedOffset) (partition.TimedOffset, error) {
	switch searched := p.Timestamp >= 0 || p.Timestamp == maxTimestamp; {
	case p.Timestamp == latestTimestamp:
		at.Offset = r.Log().LastStableOffset(at.Offset)
	case searched && at.Offset >= r.LastStableOffset():
		_, _, err := r.EndOffset(p.CurrentLeaderEpoch) // fails if this leader is too new to know whether the record is already stable
		return partition.NoTimedOffset, err
	}
	return at, nil
}

// lowestVersion returns the first version of ListOffsets that has a special timestamp.
func lowestVersion(timestamp int64) (version int16, special bool) {
	switch timestamp {
	case maxTimestamp:
		return 7, true
	case earliestLocalTimestamp:
		return 8, true
	case latestTieredTimestamp:
		return 9, true
	case pendingUploadTimestamp:
		return 11, true
	}
	return 0, false
}
