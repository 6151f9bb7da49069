package broker

// WriteTxnMarkers (key 27), versions 1 and 2: ends transactions in partitions that this broker leads. The request
// comes from a transaction coordinator, or from an operator who aborts a hanging transaction. The response waits
// until the markers are committed.
//
// Version 2 adds the transaction version, so that a late marker can be detected (KIP-1228).

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) writeTxnMarkers(ctx context.Context, req *kmsg.WriteTxnMarkersRequest) kmsg.Response {
	var results []produceResult
	for _, m := range req.Markers {
		marker := metadata.Marker{
			Producer: metadata.Producer{ID: m.ProducerID, Epoch: m.ProducerEpoch}, Commit: m.Committed,
			CoordinatorEpoch: m.CoordinatorEpoch, Version: metadata.TransactionVersion(m.TransactionVersion),
		}
		for _, t := range m.Topics {
			meant := wire.ExpectedTopicOf(&t.UnknownTags)
			for _, partition := range t.Partitions {
				var p produceResult
				p.replica, _, p.err = b.lookup.Replica(b.Image(), hosted.TopicRef{ID: meant.Topic, Name: t.Topic, ByID: !meant.Topic.IsZero()}, partition)
				if p.err == nil {
					p.appended, p.err = appendMarker(ctx, b.groups, p.replica, meant.LeaderEpoch, marker)
				}
				results = append(results, p)
			}
		}
	}
	if synced := awaitSynced(results); synced != nil {
		synced()
	}
	ctx, cancel := context.WithDeadline(ctx, time.Now().Add(shards.CommitTimeout))
	defer cancel()
	awaitCommitted(ctx, results)
	return markersResponse(req, results)
}

func appendMarker(ctx context.Context, groupCoordinator *groups.Groups, r *replication.Replica, leaderEpoch int32, m metadata.Marker) (replication.AppendResult, error) {
	switch {
	case m.ID < 0 || m.Epoch < 0:
		return replication.AppendResult{}, fmt.Errorf("%w: a marker has the invalid producer %v", metadata.ErrInvalidRequest, m.Producer)
	case r.Topic() != metadata.OffsetsTopic:
		return r.AppendMarker(ctx, leaderEpoch, m, time.Now())
	}
	a, err := groupCoordinator.AppendMarker(ctx, r.ID().Partition, leaderEpoch, m)
	if errors.Is(err, metadata.ErrCoordinatorLoadInProgress) || errors.Is(err, metadata.ErrNotCoordinator) {
		err = metadata.ErrNotLeaderOrFollower // the sender of markers understands only partition errors
	}
	return a, err
}

func markersResponse(req *kmsg.WriteTxnMarkersRequest, results []produceResult) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.WriteTxnMarkersResponse)
	for _, m := range req.Markers {
		marker := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
		for _, t := range m.Topics {
			topic := kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.WriteTxnMarkersResponseMarkerTopicPartition{Partition: p, ErrorCode: wire.Code(results[0].err)})
				results = results[1:]
			}
			marker.Topics = append(marker.Topics, topic)
		}
		resp.Markers = append(resp.Markers, marker)
	}
	return resp
}
