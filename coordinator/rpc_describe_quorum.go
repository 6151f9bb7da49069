package coordinator

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles DescribeQuorum (55), versions 0 to 2, sent directly or in an Envelope. The response lists the
// voters, the active node and its term, and the brokers as observers. For a replica that lags, the time at which it
// was last caught up is unknown (-1). As in Kafka, if the request names anything but the metadata log, every
// partition is rejected.
//
// Version 1 adds timestamps; version 2 adds error messages and the nodes' addresses. As in Kafka, the message is
// empty, not null, where there is no error.

func (a *activeCoordinator) describeQuorum(req *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
	_, newest := a.n.metadataLog.latest()
	if err := a.n.verifyLeadership(a.ctx); err != nil {
		return nil, err
	}
	resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
	resp.ErrorMessage = kmsg.StringPtr("")
	known := len(req.Topics) == 1 && req.Topics[0].Topic == metadataTopic &&
		len(req.Topics[0].Partitions) == 1 && req.Topics[0].Partitions[0].Partition == 0
	for _, t := range req.Topics {
		rt := kmsg.NewDescribeQuorumResponseTopic()
		rt.Topic = t.Topic
		for _, p := range t.Partitions {
			rp := kmsg.NewDescribeQuorumResponseTopicPartition()
			rp.Partition, rp.ErrorMessage = p.Partition, kmsg.StringPtr("")
			if known {
				a.quorumState(newest, &rp)
			} else {
				err := fmt.Errorf("%w: only partition 0 of %s has a quorum", metadata.ErrUnknownTopicOrPartition, metadataTopic)
				rp.ErrorCode, rp.ErrorMessage = wire.Code(err), wire.Message(err)
			}
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	if known {
		resp.Nodes = a.quorumNodes()
	}
	return resp, nil
}

func (a *activeCoordinator) quorumState(newest int64, rp *kmsg.DescribeQuorumResponseTopicPartition) {
	rp.LeaderID, rp.LeaderEpoch, rp.HighWatermark = a.n.cfg.ID, int32(a.term), newest+1
	replica := func(id int32, has int64, heard time.Time) kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
		v := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id, LogEndOffset: -1, LastFetchTimestamp: -1, LastCaughtUpTimestamp: -1}
		if !heard.IsZero() {
			v.LogEndOffset, v.LastFetchTimestamp = min(has, newest)+1, heard.UnixMilli() // entries that change nothing do not count
		}
		if has >= newest {
			v.LastCaughtUpTimestamp = v.LastFetchTimestamp
		}
		return v
	}
	for _, p := range a.n.cfg.Peers {
		progress := a.n.transport.Progress(p.Raft)
		if p.ID == a.n.cfg.ID {
			progress.Has, progress.Heard = uint64(newest), time.Now()
		}
		rp.CurrentVoters = append(rp.CurrentVoters, replica(p.ID, int64(progress.Has), progress.Heard))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(a.sessions.live)) {
		if s := a.sessions.live[id]; s.applied >= 0 {
			rp.Observers = append(rp.Observers, replica(id, s.applied, s.since))
		}
	}
}

// quorumNodes returns the RPC address of each coordinator node.
func (a *activeCoordinator) quorumNodes() (nodes []kmsg.DescribeQuorumResponseNode) {
	for _, p := range a.n.cfg.Peers {
		host, port, _ := net.SplitHostPort(p.RPC)
		number, _ := strconv.ParseUint(port, 10, 16)
		node := kmsg.NewDescribeQuorumResponseNode()
		node.NodeID = p.ID
		node.Listeners = []kmsg.DescribeQuorumResponseNodeListener{{Name: "CONTROLLER", Host: host, Port: uint16(number)}}
		nodes = append(nodes, node)
	}
	return nodes
}
