package share

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// describe returns the group's offsets in all topics.
func (s *scenario) describe() (all []string) {
	g := ask[*kmsg.DescribeShareGroupOffsetsResponse](s, 1, &kmsg.DescribeShareGroupOffsetsRequest{
		Version: 1, Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: group}},
	}).Groups[0]
	s.Zero(g.ErrorCode)
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			all = append(all, fmt.Sprintf("%s-%d start %d lag %d", t.Topic, p.Partition, p.StartOffset, p.Lag))
		}
	}
	return all
}

// alter sets the start offset of jobs-0, and returns "ok" or the error.
func (s *scenario) alter(start int64) string {
	resp := ask[*kmsg.AlterShareGroupOffsetsResponse](s, 1, &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{
		Topic: "jobs", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: start}},
	}}})
	if resp.ErrorCode == 0 {
		resp.ErrorCode = resp.Topics[0].Partitions[0].ErrorCode
	}
	return append(errorWords(resp.ErrorCode), "ok")[0]
}

// Ann's session keeps the old state on the leader while the offsets are reset.
func TestResetFencesTheOldState(t *testing.T) {
	withAndWithoutGuard(t, guard.ShareStateEpoch, "1-3#1", "", "", func(s *scenario) string {
		s.produce("abcd")
		ann := s.worker("ann")
		s.Equal("0-3#1", ann.fetch())
		s.Equal("ok", ann.acknowledge(ann.nextEpoch(), batch(0, 1, accept), batch(3, 3, accept)))
		s.Equal([]string{"jobs-0 start 2 lag 1"}, s.describe())
		s.Equal("ok", s.alter(1))
		s.Equal([]string{"jobs-0 start 1 lag 3"}, s.describe())
		return s.worker("bob").fetch()
	})
}

func TestStartByDuration(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.configure("share.auto.offset.reset=by_duration:PT5S")
		s.produce("a")
		time.Sleep(10 * time.Second)
		s.produce("b")
		s.Equal("1-1#1", s.worker("ann").fetch())
	})
}

func TestKAFKA20742_NewPartitionStartsAtZero(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.configure("share.auto.offset.reset=latest")
		grow := func(to int32) {
			resp := ask[*kmsg.CreatePartitionsResponse](s, 2, &kmsg.CreatePartitionsRequest{TimeoutMillis: 5000, Topics: []kmsg.CreatePartitionsRequestTopic{{
				Topic: "jobs", Count: to, Assignment: []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: []int32{2, 3, 1}}},
			}}})
			s.Zero(resp.Topics[0].ErrorCode)
			s.settle()
			s.produceTo(to-1, "a")
		}
		grow(2)
		s.Empty(s.worker("ann").fetch())
		grow(3)
		old, added := s.worker("bob"), s.worker("eve")
		old.partition, added.partition = 1, 2
		s.Empty(old.fetch())
		s.Equal("0-0#1", added.fetch())
	})
}

func TestStateIsDeletedWithItsTopic(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("a")
		ann := s.worker("ann")
		s.Equal("0-0#1", ann.fetch())
		written := s.c.Partition(metadata.ShareStateTopic, 0).HighWatermark
		s.deleteJobs()
		s.c.Must(brokersim.Committed(metadata.ShareStateTopic, 0, written+1)) // the tombstone
		s.Equal("UNKNOWN_TOPIC_ID", ann.ack(0, 0, accept))
		s.Equal("UNKNOWN_TOPIC_ID", ann.fetch())

		s.jobs = s.create("jobs", []int32{2, 3, 1})
		s.produce("b")
		s.Equal("0-0#1", s.worker("bob").fetch())
	})
}

func TestShareGroupsTurnedOff(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.Equal("UNSUPPORTED_VERSION", s.worker("ann").fetch())
		s.Equal("UNSUPPORTED_VERSION", s.alter(0))
	}, brokersim.Feature("share.version", 0))
}
