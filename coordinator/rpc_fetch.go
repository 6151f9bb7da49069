package coordinator

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles Fetch (1), versions 12 to 18, only for partition 0 of __cluster_metadata. Brokers follow the
// metadata log by long polling. Every node responds with the changes that it knows to be committed; see doc.go. Fetch
// sessions are not supported (the response's session id is 0), and MinBytes is ignored (any change ends the wait).

// The name of the metadata log, and its topic id, which Kafka reserves.
const metadataTopic = "__cluster_metadata"

var metadataTopicID = metadata.UUID{15: 1}

// maxFetchWait bounds a long poll.
const maxFetchWait = time.Minute

func (n *Node) fetch(ctx context.Context, req *kmsg.FetchRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.FetchResponse)
	if req.ClusterID != nil && *req.ClusterID != n.cfg.ClusterID {
		resp.ErrorCode = wire.Code(metadata.ErrInconsistentClusterID)
		return resp
	}
	maxWait := min(time.Duration(req.MaxWaitMillis)*time.Millisecond, maxFetchWait)
	for _, t := range req.Topics {
		rt := kmsg.NewFetchResponseTopic()
		rt.Topic, rt.TopicID = t.Topic, t.TopicID
		known := t.Topic == metadataTopic
		unknown := metadata.ErrUnknownTopicOrPartition
		if req.Version >= 13 {
			known, unknown = t.TopicID == metadataTopicID, metadata.ErrUnknownTopicID
		}
		for _, p := range t.Partitions {
			rp := kmsg.NewFetchResponseTopicPartition()
			rp.Partition, rp.RecordBatches = p.Partition, []byte{}
			switch {
			case !known:
				rp.ErrorCode = wire.Code(unknown)
			case p.Partition != 0:
				rp.ErrorCode = wire.Code(metadata.ErrUnknownTopicOrPartition)
			default:
				if a := n.active.Load(); a != nil {
					a.recordApplied(req.ReplicaState.ID, req.ReplicaState.Epoch, p.FetchOffset-1)
				}
				n.fetchPartition(ctx, req.ReplicaState.ID, p, &rp, int(req.MaxBytes), maxWait)
				maxWait = 0 // only the first partition waits
			}
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}

func (n *Node) fetchPartition(ctx context.Context, broker int32, p kmsg.FetchRequestTopicPartition, rp *kmsg.FetchResponseTopicPartition, limit int, maxWait time.Duration) {
	if p.FetchOffset < 0 {
		rp.ErrorCode = wire.Code(metadata.ErrOffsetOutOfRange)
		return
	}
	r := n.longPoll(ctx, broker, p.FetchOffset, min(limit, int(p.PartitionMaxBytes)), maxWait)
	rp.HighWatermark, rp.LastStableOffset, rp.LogStartOffset = r.end, r.end, r.start
	rp.CurrentLeader.LeaderID, rp.CurrentLeader.LeaderEpoch = n.currentLeader()
	if r.behind {
		s := n.metadataLog.snapshot()
		rp.SnapshotID.EndOffset, rp.SnapshotID.Epoch = s.end, s.term
		return
	}
	rp.RecordBatches = append(rp.RecordBatches, r.batches...)
}

// longPoll reads the metadata log from an offset. It returns once there is something to read, the Raft leader
// changes, the timeout expires, or the broker is probed (see groupManager.probe). It also returns when this node
// becomes active, because a poll that started earlier cannot be probed.
func (n *Node) longPoll(ctx context.Context, broker int32, from int64, limit int, maxWait time.Duration) readResult {
	timer := time.NewTimer(maxWait)
	defer timer.Stop()
	leader, _ := n.quorum.leader()
	var probe <-chan struct{}
	a := n.active.Load()
	if a != nil {
		probe = a.groups.recordFetch(broker)
	}
	for {
		r := n.metadataLog.read(from, limit)
		if now, _ := n.quorum.leader(); r.behind || len(r.batches) > 0 || now != leader || n.active.Load() != a {
			return r
		}
		select {
		case <-r.changed:
		case <-probe:
			return r
		case <-timer.C:
			return r
		case <-ctx.Done():
			return r
		case <-n.ctx.Done():
			return r
		}
	}
}

// currentLeader returns the active coordinator and its term for the response. Brokers should fetch from that node,
// because the others learn of commits later.
func (n *Node) currentLeader() (id, epoch int32) {
	id, _ = n.quorum.leader()
	if id == noNode {
		return noNode, -1
	}
	return id, int32(n.raft.Load().CurrentTerm())
}
