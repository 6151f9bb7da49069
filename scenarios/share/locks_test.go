package share

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

const invalidState, notLeader = "INVALID_RECORD_STATE", "NOT_LEADER_FOR_PARTITION"

func TestMembersShareAPartition(t *testing.T) {
	withAndWithoutGuard(t, guard.OneLockHolder, "2-3#1", "0-1#2", "Q1", func(s *scenario) string {
		s.produce("abcd")
		s.Equal("0-1#1", s.worker("ann").fetch(atMost(2)))
		return s.worker("bob").fetch(atMost(2))
	})
}

func TestAcceptReleaseReject(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("abcd")
		ann := s.worker("ann")
		s.Equal("0-3#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 2, accept, release, reject))
		s.Equal(brokersim.SharePartitionState{
			Group: group, Topic: "jobs", Start: 1, End: 4, Lag: 2, Locked: map[string]int64{"ann": 1}, Broker: 1,
		}, s.state())
		s.Equal([]string{"share group workers, jobs-0: offset 2 is archived: rejected by a member"}, s.told(event.ShareArchived))

		s.Equal("1-1#2", ann.fetch(func(r *kmsg.ShareFetchRequest) {
			r.Topics[0].Partitions[0].AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{{FirstOffset: 3, LastOffset: 3, AcknowledgeTypes: []int8{accept}}}
		}))
		drained, _ := brokersim.ShareDrained(group, "jobs")(s.c.Snapshot())
		s.False(drained)
		s.Equal("ok", ann.ack(1, 1, gap))
		s.c.Must(brokersim.All(brokersim.ShareDrained(group, "jobs"), brokersim.ShareStartOffset(group, "jobs", 0, 4)))
	})
}

func TestInvalidAcknowledgementsChangeNothing(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("abcd")
		ann, bob := s.worker("ann"), s.worker("bob")
		s.Equal("0-1#1", ann.fetch(atMost(2)))
		s.Equal("2-3#1", bob.fetch())
		before := s.state()
		s.Equal(invalidState, ann.ack(0, 2, accept), "offset 2 is Bob's")
		s.Equal(invalidState, ann.acknowledge(ann.nextEpoch(), batch(0, 1, accept), batch(1, 1, accept)))
		s.Equal("INVALID_REQUEST", ann.acknowledge(ann.nextEpoch(), batch(0, 1, accept), batch(0, 0, accept)))
		s.Equal("INVALID_REQUEST", ann.ack(0, 9, accept))
		s.Equal("INVALID_SHARE_SESSION_EPOCH", ann.acknowledge(99, batch(0, 1, accept)))
		s.Equal("SHARE_SESSION_NOT_FOUND", s.worker("eve").acknowledge(1, batch(0, 1, accept)))
		s.Equal(before, s.state())
	})
}

func TestConsumerDies(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("ab")
		ann, bob := s.worker("ann"), s.worker("bob")
		s.Equal("0-1#1", ann.fetch())
		began := time.Now()
		next := inBackground(func() string { return bob.fetch(waiting(time.Minute)) })
		ann.client.Close()
		s.Equal("0-1#2", next())
		s.Less(time.Since(began), lock/10, "a closed connection releases its records at once")

		began = time.Now()
		s.Equal("0-1#3", s.worker("eve").fetch(waiting(time.Minute)))
		s.Equal(lock, time.Since(began), "a silent member keeps them until the lock expires")
		s.Equal([]string{
			"share group workers, jobs-0: 2 records at offsets 0 to 1 are available again: the share session has ended (member ann)",
			"share group workers, jobs-0: 2 records at offsets 0 to 1 are available again: the lock has expired (member bob)",
		}, s.told(event.ShareReleased))
	})
}

func TestAckAtTheDeadline(t *testing.T) {
	withAndWithoutGuard(t, guard.AckNeedsLock, invalidState+" 1-1#2", "ok ", "Q4", func(s *scenario) string {
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		time.Sleep(lock - time.Nanosecond)
		s.Equal("ok", ann.ack(0, 0, accept))
		time.Sleep(time.Nanosecond)
		return ann.ack(1, 1, accept) + " " + ann.fetch()
	})
}

func TestRenewKeepsTheLock(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		time.Sleep(lock / 2)
		s.Equal("ok", ann.ack(0, 0, renew))
		s.Equal("1-1#2", s.worker("bob").fetch(waiting(time.Minute)))
		s.configure("share.renew.acknowledge.enable=false")
		s.Equal(invalidState, ann.ack(0, 0, renew))
		s.Equal("ok", ann.ack(0, 0, accept))
	})
}

// A client whose response was lost sends its acknowledgement again, and gets an error although the first one worked.
func TestAckLostResponse(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		s.Equal("ok", ann.ack(1, 1, accept))
		s.Equal(invalidState, ann.ack(1, 1, accept))
		ann.crash()
		s.Equal("0-0#2", s.worker("bob").fetch())
	})
}

func TestKAFKA19859_AckBehindLogStart(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("abcd")
		ann := s.worker("ann")
		s.Equal("0-2#1", ann.fetch(atMost(3)))
		deleted := ask[*kmsg.DeleteRecordsResponse](s, 2, &kmsg.DeleteRecordsRequest{TimeoutMillis: 5000, Topics: []kmsg.DeleteRecordsRequestTopic{{
			Topic: "jobs", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 2}},
		}}})
		s.Zero(deleted.Topics[0].Partitions[0].ErrorCode)
		s.Equal("3-3#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 3, release))
		s.Equal("2-3#2", ann.fetch())
		s.EqualValues(2, s.state().Start)
	})
}

func TestKAFKA19950_ReconnectKeepsNewSession(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("ab")
		old, again := s.worker("ann"), s.worker("ann")
		s.Equal("0-1#1", old.fetch())
		stale := inBackground(func() string { return old.fetch(waiting(time.Minute)) })
		s.Empty(again.fetch())
		s.Empty(stale(), "the fetch of the old session ends without records")
		old.crash()
		s.Equal("ok", again.ack(0, 1, accept))
	})
}

func TestKAFKA19972_CrashLoop(t *testing.T) {
	withAndWithoutGuard(t, guard.CloseCountsAsDelivery, "0-0#1,0-0#2,0-0#3,0-0#4,0-0#5,", "0-0#1,0-0#1,0-0#1,0-0#1,0-0#1,0-0#1", "", func(s *scenario) string {
		s.produce("a")
		var got []string
		for range 6 {
			w := s.worker("ann")
			got = append(got, w.fetch())
			w.crash()
		}
		return strings.Join(got, ",")
	})
}

// Offset 2 crashes every worker that gets it. The others must be accepted all the same.
func TestKAFKA17541_OneBadRecord(t *testing.T) {
	withAndWithoutGuard(t, guard.LastAttemptAlone, "013", "", "Q7", func(s *scenario) string {
		s.produce("abcd")
		accepted := []byte("....")
		for {
			w := s.worker("ann")
			var first, last int64
			if _, err := fmt.Sscanf(w.fetch(), "%d-%d", &first, &last); err != nil {
				return strings.ReplaceAll(string(accepted), ".", "")
			}
			if first > 2 || last < 2 {
				s.Equal("ok", w.ack(first, last, accept))
				copy(accepted[first:], "0123"[first:last+1])
			}
			w.crash()
		}
	})
}

func TestKAFKA19555_LimitReached(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.configure("share.partition.max.record.locks=100")
		s.produce(strings.Repeat("a", 100))
		s.produce("b")
		ann := s.worker("ann")
		s.Equal("0-99#1", ann.fetch())
		s.Equal("ok", ann.ack(1, 99, accept))
		s.Empty(ann.fetch(), "accepted records count while an earlier one is not final")
		s.Equal("ok", ann.ack(0, 0, release))
		s.Equal("0-0#2", ann.fetch(), "a released record is delivered although the limit is reached")
		next := inBackground(func() string { return s.worker("bob").fetch(waiting(time.Second)) })
		s.Equal("ok", ann.ack(0, 0, accept))
		s.Equal("100-100#1", next())
	})
}

func TestCompactedUnderneath(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.deleteJobs()
		s.jobs = s.create("jobs", []int32{2, 3, 1}, "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0")
		s.produce("a")
		s.produce("b")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		ann.crash()
		for _, key := range []string{"a", "a", "c"} {
			s.produce(key)
			s.settle()
		}
		time.Sleep(time.Minute)
		bob := s.worker("bob")
		s.Equal("1-1#2 3-4#1", bob.fetch())
		s.Equal("ok", bob.acknowledge(bob.nextEpoch(), batch(1, 1, accept), batch(3, 4, accept)))
		s.EqualValues(5, s.state().Start)
	})
}

func TestReadCommitted(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runScenario(t, func(s *scenario) {
		s.configure("share.isolation.level=read_committed")
		s.create(metadata.TransactionsTopic, []int32{1, 2, 3})
		producer := clustertest.Client(s.t, s.c, kgo.TransactionalID("pricer"), kgo.DefaultProduceTopic("jobs"))
		ann := s.worker("ann")
		for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			s.NoError(producer.BeginTransaction())
			clustertest.Produce(s.t, producer, "job")
			s.Empty(ann.fetch())
			s.NoError(producer.EndTransaction(s.t.Context(), end))
		}
		s.Equal("2-2#1", ann.fetch())
		s.Equal("ok", ann.ack(2, 2, accept))
		s.Empty(ann.fetch())
		s.EqualValues(4, s.state().Start, "aborted records and markers do not hold the start offset")
	})
}

func TestFetchWaitsForMinBytes(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("a")
		next := inBackground(func() string {
			return s.worker("ann").fetch(waiting(time.Minute), func(r *kmsg.ShareFetchRequest) { r.MinBytes = 100 })
		})
		s.produce("b")
		s.Equal("0-1#1", next())
	})
}

func TestSessionLimits(t *testing.T) {
	runScenario(t, func(s *scenario) {
		ann := s.worker("ann")
		s.Empty(ann.fetch())
		s.Equal("SHARE_SESSION_LIMIT_REACHED", s.worker("bob").fetch())
		s.Equal("INVALID_REQUEST", ann.fetch(func(r *kmsg.ShareFetchRequest) {
			for n := range int32(2000) {
				r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: n})
			}
		}))
		s.Empty(s.worker("bob").fetch(), "the session that grew too large is closed")
	}, brokersim.BrokerConfig("group.share.max.share.sessions=1"))
}

func TestFetchCountsAgainstTheQuota(t *testing.T) {
	runScenario(t, func(s *scenario) {
		resp := ask[*kmsg.AlterClientQuotasResponse](s, 1, &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}}, Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: metadata.ConsumerByteRate, Value: 10}},
		}}})
		s.Zero(resp.Entries[0].ErrorCode)
		s.settle()
		s.produce(strings.Repeat("a", 100))
		fetched, err := s.worker("ann").fetchResponse()
		s.NoError(err)
		s.Positive(fetched.ThrottleMillis)
		s.NotEmpty(fetched.Topics[0].Partitions[0].Records)
	})
}
