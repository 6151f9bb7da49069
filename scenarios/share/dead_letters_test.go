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
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

const dlq, useDLQ, allowDLQ = "dlq.jobs", "errors.deadletterqueue.topic.name=dlq.jobs", "errors.deadletterqueue.group.enable=true"

// deadLetters returns the value and the headers of each record in the dead-letter topic.
func (s *scenario) deadLetters() (letters []string) {
	s.c.Must(brokersim.ShareDrained(group, "jobs"))
	cl := clustertest.Client(s.t, s.c, kgo.ConsumeTopics(dlq))
	defer cl.Close()
	for int64(len(letters)) < s.c.Partition(dlq, 0).HighWatermark {
		for _, r := range cl.PollFetches(s.t.Context()).Records() {
			letter := string(r.Value)
			for _, h := range r.Headers {
				letter += fmt.Sprintf("|%s=%s", h.Key[len("__dlq.errors."):], h.Value)
			}
			letters = append(letters, letter)
		}
	}
	return letters
}

func TestDeadLetters(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.configure(useDLQ, "errors.deadletterqueue.copy.record.enable=true", "share.delivery.count.limit=2")
		s.produce("abcd")
		ann := s.worker("ann")
		s.Equal("0-3#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 3, accept, reject, gap, release))
		s.Equal("3-3#2", ann.fetch())
		s.Equal([]string{
			"b|topic=jobs|partition=0|offset=1|group=workers|delivery.count=1|message=Offset rejected by client.",
			"d|topic=jobs|partition=0|offset=3|group=workers|delivery.count=2|message=Offset delivery count exceeded the threshold.",
		}, s.deadLetters())
	}, brokersim.BrokerConfig("errors.deadletterqueue.auto.create.topics.enable=true"))
}

func TestKAFKA20672_DeadLetterResumed(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3}, allowDLQ, "max.message.bytes=400") // room for one letter in a batch
		s.configure(useDLQ)
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		s.intercept(2, 1, kmsg.Produce, brokersim.DropRequest)
		s.Equal("ok", ann.ack(0, 1, reject))
		s.Zero(s.state().Start, "the start offset waits for the dead letters")
		s.kill(2)
		s.Empty(s.worker("bob").fetch())
		s.Equal([]string{
			"|topic=jobs|partition=0|offset=0|group=workers|delivery.count=1|message=Offset rejected by client.",
			"|topic=jobs|partition=0|offset=1|group=workers|delivery.count=1|message=Offset rejected by client.",
		}, s.deadLetters())
	})
}

func TestDeadLetterIsGivenUp(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3})
		s.configure(useDLQ)
		s.produce("a")
		ann := s.worker("ann")
		s.Equal("0-0#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 0, reject))
		time.Sleep(30 * time.Second)
		s.Empty(s.deadLetters())
		s.Contains(s.told(event.ShareDeadLetters)[0], "offset 0 is not written to the dead-letter topic dlq.jobs: invalid config: set "+allowDLQ)
	})
}

const copyRecords = "errors.deadletterqueue.copy.record.enable=true"

// letter returns a line of deadLetters for a record that a member has rejected.
func letter(value string, offset, deliveries int) string {
	return fmt.Sprintf("%s|topic=jobs|partition=0|offset=%d|group=workers|delivery.count=%d|message=Offset rejected by client.", value, offset, deliveries)
}

func TestDeadLetter_RejectOnTheLastDelivery(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3}, allowDLQ)
		s.configure(useDLQ, "share.delivery.count.limit=2")
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 1, release))
		s.Equal("0-1#2", ann.fetch())
		s.Equal("ok", ann.ack(0, 1, reject, release))
		s.Equal([]string{
			letter("", 0, 2),
			"|topic=jobs|partition=0|offset=1|group=workers|delivery.count=2|message=Offset delivery count exceeded the threshold.",
		}, s.deadLetters())
	})
}

func TestDeadLetter_HasNoCopyIfThatIsTooLarge(t *testing.T) {
	for _, limit := range []string{"max.message.bytes=500", "segment.bytes=500"} {
		t.Run(limit, func(t *testing.T) {
			runScenario(t, func(s *scenario) {
				s.create(dlq, []int32{1, 3}, allowDLQ, limit)
				s.configure(useDLQ, copyRecords)
				s.produce("a")
				cl := clustertest.Client(s.t, s.c)
				s.NoError(cl.ProduceSync(s.t.Context(), &kgo.Record{Topic: "jobs", Value: make([]byte, 400)}).FirstErr())
				s.produce("c")
				ann := s.worker("ann")
				s.Equal("0-2#1", ann.fetch())
				s.Equal("ok", ann.ack(0, 2, reject))
				s.Equal([]string{letter("a", 0, 1), letter("", 1, 1), letter("c", 2, 1)}, s.deadLetters())
			})
		})
	}
}

// A compacted topic rejects a whole batch if one of its records has no key.
func TestDeadLetter_CompactedTopic(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3}, allowDLQ, "cleanup.policy=compact", "max.message.bytes=2000")
		s.configure(useDLQ, copyRecords)
		large := make([]byte, 3000)
		s.produce("a")
		s.NoError(clustertest.Client(s.t, s.c).ProduceSync(s.t.Context(), &kgo.Record{Topic: "jobs", Key: []byte("b"), Value: large},
			&kgo.Record{Topic: "jobs", Value: []byte("no key")}, &kgo.Record{Topic: "jobs", Key: large}).FirstErr())
		s.produce("e")
		ann := s.worker("ann")
		s.Equal("0-4#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 4, reject))
		began := time.Now()
		s.Equal([]string{letter("a", 0, 1), letter("", 1, 1), letter("e", 4, 1)}, s.deadLetters())
		s.Less(time.Since(began), 5*time.Second, "a letter without a key is not tried again")
		s.Contains(fmt.Sprint(s.told(event.ShareDeadLetters)), "not written to the dead-letter topic")
	})
}

func (s *scenario) deleteRecordsBefore(offset int64) {
	resp := ask[*kmsg.DeleteRecordsResponse](s, s.leader("jobs"), &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 5000, Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: "jobs", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}},
	}}})
	s.Zero(resp.Topics[0].Partitions[0].ErrorCode)
}

func TestDeadLetter_LogStartPassesALockedRecord(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3}, allowDLQ)
		s.configure(useDLQ, copyRecords, "share.record.lock.duration.ms=30000")
		s.produce("abcde")
		ann, bob := s.worker("ann"), s.worker("bob")
		s.Equal("0-2#1", ann.fetch(atMost(3)))
		s.deleteRecordsBefore(4)
		s.Equal("4-4#1", bob.fetch())
		s.Equal("ok", ann.ack(0, 2, accept, reject, release))
		s.Equal("ok", bob.ack(4, 4, reject))
		s.Empty(bob.fetch(), "the released record is no longer in the log")
		s.Equal([]string{letter("", 1, 1), letter("e", 4, 1)}, s.deadLetters())
	})
}

func TestDeadLetter_LogStartPassesARecordThatWaitsForItsLetter(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3}, allowDLQ)
		s.configure(useDLQ, copyRecords)
		s.produce("a")
		ann := s.worker("ann")
		s.Equal("0-0#1", ann.fetch())
		s.intercept(2, 1, kmsg.Produce, brokersim.DropRequest)
		s.Equal("ok", ann.ack(0, 0, reject))
		s.deleteRecordsBefore(1)
		s.Empty(ann.fetch())
		s.kill(2)
		s.Empty(s.worker("bob").fetch())
		s.Equal([]string{letter("", 0, 1)}, s.deadLetters())
	})
}

func TestDeadLetter_LockBeforeTheLogStartStallsNobody(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.create(dlq, []int32{1, 3}, allowDLQ)
		s.configure(useDLQ, "share.record.lock.duration.ms=30000", "share.partition.max.record.locks=100")
		s.produce("a")
		ann, bob := s.worker("ann"), s.worker("bob")
		s.Equal("0-0#1", ann.fetch())
		s.produce(strings.Repeat("b", 150))
		s.produce("c")
		s.deleteRecordsBefore(151)
		s.Equal("151-151#1", bob.fetch())
		s.Equal("ok", bob.ack(151, 151, accept))
		s.Equal("ok", ann.ack(0, 0, reject))
		s.Equal([]string{letter("", 0, 1)}, s.deadLetters())
	})
}
