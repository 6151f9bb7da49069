package transactions

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

const (
	// markerPatience is how long a leader that is not fenced may take to answer: Kafka's
	// request.timeout.ms. It is long, because with TV1 a marker that was given up and arrives after all
	// ends whichever transaction is open by then.
	markerPatience = 30 * time.Second

	// The pauses between two attempts double, from the one to the other.
	shortestPause = 2 * time.Millisecond
	longestPause  = 250 * time.Millisecond
)

// beginMarking carries out a committed decision in the background. It is called within View.
func (s *shard) beginMarking(e transaction.Entry) {
	s.marked[e.ID] = nil
	s.t.cfg.Join.Go(func() { s.finish(e) })
}

// finish has every partition of a prepared transaction marked, and then completes it. It gives up only
// when the leadership ends.
func (s *shard) finish(e transaction.Entry) {
	// An image from before this leadership may lack a topic that an earlier leader knew.
	err := s.t.cfg.Until(s.Context, func(im *metadata.Image) bool {
		p, ok := im.Partition(s.Replica.ID())
		return ok && p.LeaderEpoch >= s.Epoch
	})
	if err != nil || s.mark(e, e.Partitions) != nil {
		return
	}
	for pause := shortestPause; ; {
		out, err := s.write(s.Context, e.ID, false, transaction.Entry.Complete)
		if err == nil {
			s.seeThrough(out.pending)
			return
		}
		if s.rest(&pause) != nil {
			return
		}
	}
}

// mark returns nil when each of these partitions has its marker or is deleted.
func (s *shard) mark(e transaction.Entry, partitions []transaction.Partition) error {
	for pause := shortestPause; ; {
		im := s.t.cfg.Image()
		led := byLeader(im, partitions)
		if len(led) > 1 {
			return s.markEach(e, led)
		}
		partitions = nil
		for leader, its := range led {
			for some := range slices.Chunk(its, markersPerRequest(its, s.t.cfg.Config().SocketRequestMaxBytes)) {
				partitions = append(partitions, s.send(im, leader, e, some)...)
			}
		}
		if len(partitions) == 0 {
			return nil
		}
		if err := s.rest(&pause); err != nil {
			return err
		}
	}
}

// markEach marks the partitions of several leaders, none of which waits for another.
func (s *shard) markEach(e transaction.Entry, led map[int32][]transaction.Partition) (err error) {
	var all sync.WaitGroup
	errs := make(chan error, len(led))
	for _, its := range led {
		all.Go(func() { errs <- s.mark(e, its) })
	}
	all.Wait()
	for range led {
		err = errors.Join(err, <-errs)
	}
	return err
}

// rest pauses before another attempt, and makes the next pause longer.
func (s *shard) rest(pause *time.Duration) error {
	if err := clock.Sleep(s.Context, *pause); err != nil {
		return err
	}
	*pause = min(2**pause, longestPause)
	return s.t.cfg.Gate.Pass()
}

// byLeader sorts partitions by their leaders, metadata.NoLeader among them. Deleted ones are left out.
func byLeader(im *metadata.Image, partitions []transaction.Partition) map[int32][]transaction.Partition {
	led := map[int32][]transaction.Partition{}
	for _, p := range partitions {
		if state, ok := im.Partition(p.ID()); ok && (state.Leader != metadata.NoLeader || guard.MarkLeaderless.Holds()) {
			led[state.Leader] = append(led[state.Leader], p)
		}
	}
	return led
}

// send asks a leader once, and returns the partitions that still lack their marker.
func (s *shard) send(im *metadata.Image, leader int32, e transaction.Entry, partitions []transaction.Partition) (left []transaction.Partition) {
	if leader == metadata.NoLeader {
		return partitions
	}
	resp, err := s.t.peers.do(leader, markerRequest(im, e.Marker(s.Epoch), partitions), markerPatience)
	if err != nil {
		return partitions
	}
	errs := markerErrors(resp.(*kmsg.WriteTxnMarkersResponse))
	if len(errs) != len(partitions) {
		return partitions
	}
	s.View(func(*table) {
		for i, p := range partitions {
			// A partition that knows a later epoch of the producer has nothing open that this marker could
			// end. Kafka leaves the transaction prepared for ever then. If the reason is that the id has
			// another broker, this one cannot commit the next step anyway.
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

// markerRequest names each partition's topic anew, since each has a leader epoch of its own.
func markerRequest(im *metadata.Image, m metadata.Marker, partitions []transaction.Partition) *kmsg.WriteTxnMarkersRequest {
	marker := kmsg.WriteTxnMarkersRequestMarker{
		ProducerID: m.ID, ProducerEpoch: m.Epoch, Committed: m.Commit, CoordinatorEpoch: m.CoordinatorEpoch, TransactionVersion: int8(m.Version),
	}
	for _, p := range partitions {
		state, _ := im.Partition(p.ID())
		topic := kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: p.Topic, Partitions: []int32{p.Partition}}
		wire.PutMeant(&topic.UnknownTags, wire.Meant{Topic: p.TopicID, LeaderEpoch: state.LeaderEpoch})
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
