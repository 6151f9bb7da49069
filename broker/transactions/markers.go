package transactions

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

const (
	// markerTimeout is how long an unfenced leader may take to respond to WriteTxnMarkers: Kafka's
	// request.timeout.ms. It is long because, with TV1, a marker that arrives after its request timed out
	// ends whichever transaction is open by then.
	markerTimeout = 30 * time.Second

	// The backoff between attempts doubles from shortestPause up to longestPause.
	shortestPause = 2 * time.Millisecond
	longestPause  = 250 * time.Millisecond
)

// startMarkers starts writing the markers of a prepared transaction in the background. It is called within View.
func (s *shard) startMarkers(e transaction.Entry) {
	s.marked[e.ID] = nil
	s.t.cfg.Join.Go(func() { s.finish(e) })
}

// finish writes a marker to every partition of a prepared transaction, and then completes it. It gives up only
// when the leadership ends.
func (s *shard) finish(e transaction.Entry) {
	// An image from before this leadership may lack a topic that an earlier leader knew.
	err := s.t.cfg.Until(s.Context, func(im *metadata.Image) bool {
		p, ok := im.Partition(s.Replica.ID())
		return ok && p.LeaderEpoch >= s.Epoch
	})
	if err != nil || s.writeMarkers(e, e.Partitions) != nil {
		return
	}
	for pause := shortestPause; ; {
		out, err := s.write(s.Context, e.ID, false, transaction.Entry.Complete)
		if err == nil {
			s.settleWhenCommitted(out.pending)
			return
		}
		if s.backoff(&pause) != nil {
			return
		}
	}
}

// writeMarkers returns nil when each of these partitions has its marker or is deleted.
func (s *shard) writeMarkers(e transaction.Entry, partitions []transaction.Partition) error {
	for pause := shortestPause; ; {
		im := s.t.cfg.Image()
		led := byLeader(im, partitions)
		if len(led) > 1 {
			return s.writeMarkersPerLeader(e, led)
		}
		partitions = nil
		for leader, leaderPartitions := range led {
			for some := range slices.Chunk(leaderPartitions, markersPerRequest(leaderPartitions, s.t.cfg.Config().SocketRequestMaxBytes)) {
				partitions = append(partitions, s.send(im, leader, e, some)...)
			}
		}
		if len(partitions) == 0 {
			return nil
		}
		if err := s.backoff(&pause); err != nil {
			return err
		}
	}
}

// writeMarkersPerLeader writes markers to the partitions of several leaders concurrently.
func (s *shard) writeMarkersPerLeader(e transaction.Entry, led map[int32][]transaction.Partition) (err error) {
	var all sync.WaitGroup
	errs := make(chan error, len(led))
	for _, leaderPartitions := range led {
		all.Go(func() { errs <- s.writeMarkers(e, leaderPartitions) })
	}
	all.Wait()
	for range led {
		err = errors.Join(err, <-errs)
	}
	return err
}

// backoff sleeps before another attempt, and doubles the next pause.
func (s *shard) backoff(pause *time.Duration) error {
	if err := clock.Sleep(s.Context, *pause); err != nil {
		return err
	}
	*pause = min(2**pause, longestPause)
	return s.t.cfg.Gate.Pass()
}

// byLeader groups partitions by leader, using metadata.NoLeader for those without one. It omits deleted partitions.
func byLeader(im *metadata.Image, partitions []transaction.Partition) map[int32][]transaction.Partition {
	led := map[int32][]transaction.Partition{}
	for _, p := range partitions {
		if state, ok := im.Partition(p.ID()); ok && (state.Leader != metadata.NoLeader || guard.RetryLeaderlessMarkers.Holds()) {
			led[state.Leader] = append(led[state.Leader], p)
		}
	}
	return led
}

// send sends one WriteTxnMarkers request to a leader, and returns the partitions that still lack their marker.
func (s *shard) send(im *metadata.Image, leader int32, e transaction.Entry, partitions []transaction.Partition) (left []transaction.Partition) {
	if leader == metadata.NoLeader {
		return partitions
	}
	resp, err := s.t.peers.Do(leader, markerRequest(im, e.Marker(s.Epoch), partitions), markerTimeout)
	if err != nil {
		return partitions
	}
	errs := markerErrors(resp.(*kmsg.WriteTxnMarkersResponse))
	if len(errs) != len(partitions) {
		return partitions
	}
	s.View(func(*table) {
		for i, p := range partitions {
			// A partition that has seen a later producer epoch has no open transaction that this marker could end.
			// Kafka leaves the transaction prepared forever in that case. If the cause is that another broker has
			// become the transaction coordinator, this one cannot commit the next step anyway.
			if errs[i] == nil || errors.Is(errs[i], metadata.ErrInvalidProducerEpoch) {
				s.marked[e.ID] = append(s.marked[e.ID], p)
			} else {
				left = append(left, p)
			}
		}
	})
	return left
}

// markersPerRequest returns how many of these partitions a markerRequest of at most limit bytes can name.
func markersPerRequest(partitions []transaction.Partition, limit int) int {
	const fixed, perPartition = 64, 40 // upper bounds in bytes, the second one without the topic's name
	longest := 0
	for _, p := range partitions {
		longest = max(longest, len(p.Topic))
	}
	return max(1, (limit-fixed)/(perPartition+longest))
}

// markerRequest builds a WriteTxnMarkers request. Each partition gets its own topic entry, to carry its leader epoch.
func markerRequest(im *metadata.Image, m metadata.Marker, partitions []transaction.Partition) *kmsg.WriteTxnMarkersRequest {
	marker := kmsg.WriteTxnMarkersRequestMarker{
		ProducerID: m.ID, ProducerEpoch: m.Epoch, Committed: m.Commit, CoordinatorEpoch: m.CoordinatorEpoch, TransactionVersion: int8(m.Version),
	}
	for _, p := range partitions {
		state, _ := im.Partition(p.ID())
		topic := kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: p.Topic, Partitions: []int32{p.Partition}}
		wire.PutExpectedTopic(&topic.UnknownTags, wire.ExpectedTopic{Topic: p.TopicID, LeaderEpoch: state.LeaderEpoch})
		marker.Topics = append(marker.Topics, topic)
	}
	return &kmsg.WriteTxnMarkersRequest{Version: 2, Markers: []kmsg.WriteTxnMarkersRequestMarker{marker}}
}

// markerErrors returns the outcome for each partition, in the order of the request.
func markerErrors(resp *kmsg.WriteTxnMarkersResponse) (errs []error) {
	for _, m := range resp.Markers {
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				errs = append(errs, wire.Err(p.ErrorCode))
			}
		}
	}
	return errs
}
