package broker

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// An alterFixture is an alterPartitionManager with a scripted coordinator.
type alterFixture struct {
	image     *metadata.Image
	topic     metadata.UUID
	requests  []*kmsg.AlterPartitionRequest
	errorCode func(n int, req *kmsg.AlterPartitionRequest) int16 // the error code of every partition
	manager   *alterPartitionManager
}

func newAlterFixture() *alterFixture {
	s := &alterFixture{topic: newUUID()}
	topic := metadata.Topic{ID: s.topic, Name: "orders", Partitions: make([]metadata.Partition, 8)}
	for i := range topic.Partitions {
		topic.Partitions[i] = metadata.Partition{Replicas: []int32{1, 2}, ISR: []int32{1}, Leader: 1, LeaderEpoch: 3, PartitionEpoch: 7}
	}
	s.image = metadata.NewImage("c").Apply(1, []metadata.Delta{metadata.TopicCreated{Topic: topic}})
	s.manager = &alterPartitionManager{
		self: 1, epoch: func() int64 { return 31 }, image: func() *metadata.Image { return s.image },
		replica:  func(metadata.TopicIDPartition) *replication.Replica { return nil },
		passGate: func() error { return nil }, retryBackoff: 50 * time.Millisecond, wake: make(chan struct{}, 1),
		pending: map[metadata.TopicIDPartition]replication.Proposal{},
		send: func(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
			r := req.(*kmsg.AlterPartitionRequest)
			s.requests = append(s.requests, r)
			time.Sleep(10 * time.Millisecond)
			return s.response(r, s.errorCode(len(s.requests), r)), ctx.Err()
		},
	}
	return s
}

func (f *alterFixture) response(req *kmsg.AlterPartitionRequest, code int16) kmsg.Response {
	resp := &kmsg.AlterPartitionResponse{}
	for _, t := range req.Topics {
		rt := kmsg.AlterPartitionResponseTopic{TopidID: t.TopicID}
		for _, p := range t.Partitions {
			rt.Partitions = append(rt.Partitions, kmsg.AlterPartitionResponseTopicPartition{Partition: p.Partition, ErrorCode: code})
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}

func (f *alterFixture) propose(partition, partitionEpoch int32, isr ...int32) {
	p := replication.Proposal{ID: metadata.TopicIDPartition{Topic: f.topic, Partition: partition}, LeaderEpoch: 3, PartitionEpoch: partitionEpoch, Recovered: true}
	for _, id := range isr {
		p.ISR = append(p.ISR, replication.ISRMember{Broker: id, Epoch: 30 + int64(id)})
	}
	f.manager.propose(p)
}

// run starts the manager, calls script, and lets a second of virtual time pass.
func (f *alterFixture) run(t *testing.T, script func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); f.manager.run(ctx) }()
	script()
	time.Sleep(time.Second)
	cancel()
	<-done
}

func partitionsOf(req *kmsg.AlterPartitionRequest) (all []int32) {
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			all = append(all, p.Partition)
		}
	}
	return all
}

func TestAlterPartition_BatchesWhileRequestInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAlterFixture()
		s.errorCode = func(int, *kmsg.AlterPartitionRequest) int16 { return 0 }
		s.run(t, func() {
			s.propose(0, 7, 1, 2)
			synctest.Wait()
			s.propose(1, 7, 1, 2)
			s.propose(2, 7, 1, 2)
			s.propose(1, 7, 1) // replaces the proposal that was not sent yet
		})
		require.Len(t, s.requests, 2)
		require.Equal(t, []int32{0}, partitionsOf(s.requests[0]))
		require.Equal(t, []int32{1, 2}, partitionsOf(s.requests[1]))
		require.Len(t, s.requests[1].Topics[0].Partitions[0].NewEpochISR, 1)
		first := s.requests[0]
		require.Equal(t, int64(31), first.BrokerEpoch)
		p := first.Topics[0].Partitions[0]
		require.Equal(t, int32(3), p.LeaderEpoch)
		require.Equal(t, int32(7), p.PartitionEpoch)
		require.Equal(t, int64(32), p.NewEpochISR[1].BrokerEpoch)
	})
}

// A leader waits for the response to its newest proposal. If an older proposal that arrives late replaced that one,
// the leader would wait forever.
func TestAlterKeepsTheNewerProposal(t *testing.T) {
	s := newAlterFixture()
	s.propose(0, 8, 1, 2)
	s.propose(0, 7, 1, 2)
	require.EqualValues(t, 8, s.manager.take()[0].PartitionEpoch)
}

// A proposal with an unknown outcome is sent again, but only until the metadata log has moved past it (cases S13 and
// S25).
func TestAlterPartition_RetriesUntilMetadataMovesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAlterFixture()
		s.errorCode = func(n int, _ *kmsg.AlterPartitionRequest) int16 {
			if n == 3 { // the proposal took effect despite the error
				state, _ := s.image.Partition(metadata.TopicIDPartition{Topic: s.topic})
				state.PartitionEpoch++
				s.image = s.image.Apply(2, []metadata.Delta{metadata.PartitionChanged{TopicIDPartition: metadata.TopicIDPartition{Topic: s.topic}, State: state}})
			}
			return 41 // NOT_CONTROLLER
		}
		s.run(t, func() { s.propose(0, 7, 1, 2) })
		require.Len(t, s.requests, 3)
		require.Equal(t, s.requests[0], s.requests[2], "the very same request")
	})
}

func TestAlterPartition_DropsRejectedProposal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAlterFixture()
		s.errorCode = func(int, *kmsg.AlterPartitionRequest) int16 { return 95 } // INVALID_UPDATE_VERSION
		s.run(t, func() { s.propose(0, 7, 1, 2) })
		require.Len(t, s.requests, 1)
	})
}

func TestAlterPartitionErrors(t *testing.T) {
	id := metadata.TopicIDPartition{Topic: newUUID(), Partition: 1}
	none := alterPartitionErrors(&kmsg.AlterPartitionResponse{})
	require.ErrorIs(t, none(id), metadata.ErrNotController, "an omitted partition has an unknown outcome")
	all := alterPartitionErrors(&kmsg.AlterPartitionResponse{ErrorCode: 77})
	require.ErrorIs(t, all(id), metadata.ErrStaleBrokerEpoch)
	require.ErrorIs(t, alterPartitionErrors(&kmsg.FetchResponse{})(id), metadata.ErrNotController)
}
