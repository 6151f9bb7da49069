package share

import (
	"context"
	"fmt"
	"math"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/wire"
)

// A scenario is a cluster with the share group "workers", which starts at the earliest offset, and the topic "jobs".
// Every topic has one partition. At first broker 1 is the share coordinator and the group coordinator, and broker 2
// leads "jobs". Each scenario ends with brokertest's check of the rules Q1 to Q7.
type scenario struct {
	*require.Assertions
	t    *testing.T
	c    *brokertest.C
	jobs metadata.UUID
}

const (
	group = "workers"
	lock  = 2 * time.Second

	gap, accept, release, reject, renew int8 = 0, 1, 2, 3, 4
)

func runScenario(t *testing.T, f func(s *scenario), opts ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) { f(newScenario(t, t, opts...)) })
}

func newScenario(t *testing.T, tb brokertest.TB, opts ...brokersim.Option) *scenario {
	s := &scenario{Assertions: require.New(t), t: t, c: brokertest.Start(tb, append([]brokersim.Option{
		brokersim.Coordinators(1), brokersim.BrokerConfig(fmt.Sprint("group.share.record.lock.duration.ms=", lock.Milliseconds())),
	}, opts...)...)}
	s.create(metadata.ShareStateTopic, []int32{1, 3, 2})
	s.create(metadata.OffsetsTopic, []int32{1, 3, 2})
	s.jobs = s.create("jobs", []int32{2, 3, 1})
	s.configure("share.auto.offset.reset=earliest")
	return s
}

// failures collects what brokertest reports at the end of a test.
type failures struct {
	*testing.T
	text strings.Builder
}

func (f *failures) Fatalf(format string, args ...any) { fmt.Fprintf(&f.text, format, args...) }

// withAndWithoutGuard runs a scenario with a guard and without it, and checks the result of each run. Without the
// guard, brokertest must report the rule that is broken; "" means that it has no rule for this guard.
func withAndWithoutGuard(t *testing.T, by guard.Guard, with, without, broken string, f func(s *scenario) string) {
	t.Run("with the rule", func(t *testing.T) { runScenario(t, func(s *scenario) { s.Equal(with, f(s)) }) })
	t.Run(fmt.Sprintf("without m%d %s", by, by), func(t *testing.T) {
		defer by.Remove()()
		reported := new(failures)
		brokertest.Virtual(t, func(t *testing.T) {
			reported.T = t
			require.Equal(t, without, f(newScenario(t, reported)))
		})
		if broken == "" {
			require.Empty(t, reported.text.String())
		}
		require.Contains(t, reported.text.String(), broken)
	})
}

func (s *scenario) connect(broker int32) *wire.Client {
	addr := s.c.Broker(broker).Addr()
	client := wire.NewClient(wire.ClientConfig{OneAtATime: true, Dial: func(ctx context.Context) (net.Conn, error) { return s.c.Dial(ctx, "tcp", addr) }})
	s.t.Cleanup(func() { client.Close() })
	return client
}

// ask sends a request to a broker, on a connection of its own.
func ask[R kmsg.Response](s *scenario, broker int32, req kmsg.Request) R {
	s.t.Helper()
	client := s.connect(broker)
	defer client.Close()
	resp, err := client.Do(s.t.Context(), req)
	s.NoError(err)
	return resp.(R)
}

func (s *scenario) leader(topic string) int32 { return s.c.Leader(topic, 0).ID() }

// settle sleeps long enough for pending writes and retries to finish.
func (s *scenario) settle() { time.Sleep(300 * time.Millisecond) }

func (s *scenario) create(name string, replicas []int32, configs ...string) metadata.UUID {
	topic := kmsg.CreateTopicsRequestTopic{
		Topic: name, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
	}
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	created := ask[*kmsg.CreateTopicsResponse](s, replicas[0], &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}).Topics[0]
	s.Zero(created.ErrorCode)
	return created.TopicID
}

func (s *scenario) deleteJobs() {
	resp := ask[*kmsg.DeleteTopicsResponse](s, 2, &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 5000, TopicNames: []string{"jobs"}})
	s.Zero(resp.Topics[0].ErrorCode)
	s.settle()
}

// configure sets configs of the group.
func (s *scenario) configure(configs ...string) {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	resp := ask[*kmsg.IncrementalAlterConfigsResponse](s, 1, &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}})
	s.Zero(resp.Resources[0].ErrorCode)
	s.settle()
}

// produce writes one batch to "jobs". Each letter is the key and the value of a record.
func (s *scenario) produce(letters string) { s.produceTo(0, letters) }

func (s *scenario) produceTo(partition int32, letters string) {
	var records []record.KeyValue
	for _, c := range []byte(letters) {
		records = append(records, record.KeyValue{Key: []byte{c}, Value: []byte{c}})
	}
	resp := ask[*kmsg.ProduceResponse](s, s.c.Leader("jobs", partition).ID(), &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: "jobs", Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: record.BatchOf(records, time.Now().UnixMilli())}},
	}}})
	s.Zero(resp.Topics[0].Partitions[0].ErrorCode)
}

func (s *scenario) kill(broker int32) {
	s.NoError(s.c.Broker(broker).Kill())
	s.settle()
}

// intercept applies do to the requests with this key from one broker to another.
func (s *scenario) intercept(from, to int32, key kmsg.Key, do brokersim.Action) *brokersim.Fault {
	f := s.c.Net().Intercept([]brokersim.End{brokersim.B(from)}, []brokersim.End{brokersim.B(to)}, key.Int16(), do)
	s.NoError(f.Err())
	return f
}

func (s *scenario) state() brokersim.SharePartitionState {
	s.t.Helper()
	s.settle()
	p, ok := s.c.Snapshot().SharePartition(group, "jobs", 0)
	s.True(ok, "the share partition has state")
	return p
}

// told returns the narration of the events of one kind.
func (s *scenario) told(kind event.Kind) (lines []string) {
	last := s.c.Snapshot().Seq
	for e := range s.c.Events(s.t.Context(), 0) {
		if e.Kind == kind {
			lines = append(lines, event.Narrate(e))
		}
		if e.Seq >= last {
			break
		}
	}
	return lines
}

// inBackground starts a call that is expected to block. The returned function waits for its result.
func inBackground[T any](f func() T) (result func() T) {
	done := make(chan T, 1)
	go func() { done <- f() }()
	time.Sleep(10 * time.Millisecond)
	return func() T { return <-done }
}

// A worker is a raw client with a share session for one partition of "jobs".
type worker struct {
	s         *scenario
	id        string
	client    *wire.Client
	epoch     int32
	partition int32
}

// worker connects to the current leader of "jobs".
func (s *scenario) worker(id string) *worker {
	return &worker{s: s, id: id, client: s.connect(s.leader("jobs"))}
}

func (w *worker) nextEpoch() int32 {
	w.epoch++
	return w.epoch - 1
}

type fetchOption func(*kmsg.ShareFetchRequest)

func atMost(n int32) fetchOption {
	return func(r *kmsg.ShareFetchRequest) { r.MaxRecords, r.ShareAcquireMode = n, 1 }
}

func waiting(d time.Duration) fetchOption {
	return func(r *kmsg.ShareFetchRequest) { r.MaxWaitMillis = int32(d.Milliseconds()) }
}

func (w *worker) fetchResponse(opts ...fetchOption) (*kmsg.ShareFetchResponse, error) {
	req := &kmsg.ShareFetchRequest{
		Version: 2, GroupID: new(group), MemberID: &w.id, ShareSessionEpoch: w.nextEpoch(), MaxWaitMillis: 200, MinBytes: 1, MaxBytes: math.MaxInt32, MaxRecords: 500,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: w.s.jobs, Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: w.partition}}}},
	}
	for _, o := range opts {
		o(req)
	}
	resp, err := w.client.Do(w.s.t.Context(), req)
	r, _ := resp.(*kmsg.ShareFetchResponse)
	return r, err
}

// fetch returns the acquired records, as in "0-2#1 4-4#2" with the delivery count after the #, or the error.
func (w *worker) fetch(opts ...fetchOption) string {
	resp, err := w.fetchResponse(opts...)
	if err != nil {
		return "no response"
	}
	words := errorWords(resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			words = append(append(words, errorWords(p.ErrorCode)...), errorWords(p.AcknowledgeErrorCode)...)
			for _, a := range p.AcquiredRecords {
				words = append(words, fmt.Sprintf("%d-%d#%d", a.FirstOffset, a.LastOffset, a.DeliveryCount))
			}
		}
	}
	return strings.Join(words, " ")
}

type ackBatch = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch

func batch(first, last int64, types ...int8) ackBatch {
	return ackBatch{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types}
}

// ack acknowledges one range, and returns "ok" or the error.
func (w *worker) ack(first, last int64, types ...int8) string {
	return w.acknowledge(w.nextEpoch(), batch(first, last, types...))
}

func (w *worker) acknowledge(epoch int32, batches ...ackBatch) string {
	resp, err := w.client.Do(w.s.t.Context(), &kmsg.ShareAcknowledgeRequest{
		Version: 2, GroupID: new(group), MemberID: &w.id, ShareSessionEpoch: epoch, IsRenewAck: true,
		Topics: []kmsg.ShareAcknowledgeRequestTopic{{
			TopicID: w.s.jobs, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{Partition: w.partition, AcknowledgementBatches: batches}},
		}},
	})
	if err != nil {
		return "no response"
	}
	r := resp.(*kmsg.ShareAcknowledgeResponse)
	if r.ErrorCode == 0 {
		r.ErrorCode = r.Topics[0].Partitions[0].ErrorCode
	}
	return append(errorWords(r.ErrorCode), "ok")[0]
}

// crash ends the worker's connection.
func (w *worker) crash() {
	w.client.Close()
	w.s.settle()
}

func errorWords(code int16) []string {
	if code == 0 {
		return nil
	}
	return []string{kerr.TypedErrorForCode(code).Message}
}
