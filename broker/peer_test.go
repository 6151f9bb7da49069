package broker

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/replication"
)

// The follower's side of a fetch session (KIP-227): the id and the epoch that it sends at each
// step.
func TestFetchSessionState(t *testing.T) {
	var s fetchSessionState
	begin := func(full bool, id, epoch int32) {
		t.Helper()
		gotID, gotEpoch, err := s.begin(full)
		require.NoError(t, err)
		require.Equal(t, [2]int32{id, epoch}, [2]int32{gotID, gotEpoch})
	}
	lost := func() {
		t.Helper()
		_, _, err := s.begin(false)
		require.ErrorIs(t, err, metadata.ErrFetchSessionIDNotFound)
	}

	lost() // no session was begun yet
	begin(true, 0, 0)
	s.onResponse(77)
	begin(false, 77, 1)
	s.onResponse(77)
	begin(false, 77, 2)
	s.onUnknownOutcome() // the response never came, so the next request replaces the session
	lost()
	begin(true, 77, 0)
	s.onResponse(78)
	begin(false, 78, 1)
	s.onError(metadata.ErrInvalidFetchSessionEpoch)
	lost()
	begin(true, 78, 0)
	s.onResponse(79)
	s.onError(metadata.ErrFetchSessionIDNotFound)
	begin(true, 0, 0)
	s.onResponse(0) // declined: every request must be full
	lost()
	begin(true, 0, 0)
	s.onResponse(80)
	s.epoch = math.MaxInt32
	begin(false, 80, math.MaxInt32)
	s.onResponse(80)
	begin(false, 80, 1)
}

func TestPeerTranslatesFetch(t *testing.T) {
	orders, returns := newUUID(), newUUID()
	p := peer{request: new(kmsg.FetchRequest), self: 2, epoch: func() int64 { return 31 }}
	p.buildRequest(77, 3, replication.FetchRequest{Partitions: []replication.FetchPartition{ // nothing of this request may be left in the next one
		{ID: metadata.TopicIDPartition{Topic: returns, Partition: 7}}, {ID: metadata.TopicIDPartition{Topic: returns, Partition: 8}},
		{ID: metadata.TopicIDPartition{Topic: returns, Partition: 9}}, {ID: metadata.TopicIDPartition{Topic: orders, Partition: 9}},
	}})
	p.buildRequest(77, 4, replication.FetchRequest{
		MaxWait: 500e6, MinBytes: 1, MaxBytes: 1000,
		Partitions: []replication.FetchPartition{
			{ID: metadata.TopicIDPartition{Topic: orders, Partition: 0}, CurrentLeaderEpoch: 3, FetchOffset: 10, LastFetchedEpoch: 2, LogStartOffset: 1, MaxBytes: 100},
			{ID: metadata.TopicIDPartition{Topic: orders, Partition: 1}, CurrentLeaderEpoch: 1, LastFetchedEpoch: -1, MaxBytes: 100},
			{ID: metadata.TopicIDPartition{Topic: returns, Partition: 0}, LastFetchedEpoch: -1, MaxBytes: 100},
		},
		Forgotten: []metadata.TopicIDPartition{{Topic: returns, Partition: 5}, {Topic: returns, Partition: 6}},
	})
	read := kmsg.NewPtrFetchRequest()
	read.SetVersion(p.request.Version)
	require.NoError(t, read.ReadFrom(p.request.AppendTo(nil)))
	require.Equal(t, int32(2), read.ReplicaState.ID)
	require.Equal(t, int64(31), read.ReplicaState.Epoch)
	require.Equal(t, int32(77), read.SessionID)
	require.Equal(t, int32(4), read.SessionEpoch)
	require.Equal(t, int32(500), read.MaxWaitMillis)
	require.Len(t, read.Topics, 2)
	require.Len(t, read.Topics[0].Partitions, 2)
	require.Len(t, read.Topics[1].Partitions, 1)
	require.Equal(t, int32(2), read.Topics[0].Partitions[0].LastFetchedEpoch)
	require.Equal(t, int64(10), read.Topics[0].Partitions[0].FetchOffset)
	require.Equal(t, []int32{5, 6}, read.ForgottenTopics[0].Partitions)
}

func TestPeerTranslatesResponses(t *testing.T) {
	orders := newUUID()
	topic := kmsg.NewFetchResponseTopic()
	topic.TopicID = orders
	changed, diverged, rejected := kmsg.NewFetchResponseTopicPartition(), kmsg.NewFetchResponseTopicPartition(), kmsg.NewFetchResponseTopicPartition()
	changed.HighWatermark, changed.LogStartOffset = 9, 2
	batches := []slab.Span{slab.Borrow([]byte("batches"))}
	diverged.Partition, diverged.DivergingEpoch.Epoch, diverged.DivergingEpoch.EndOffset = 1, 4, 0
	rejected.Partition, rejected.ErrorCode, rejected.HighWatermark = 2, 74, -1
	topic.Partitions = append(topic.Partitions, changed, diverged, rejected)

	got := appendFetched(nil, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}, [][]slab.Span{batches, nil, nil})
	require.Len(t, got, 3)
	require.Equal(t, replication.FetchedPartition{ID: metadata.TopicIDPartition{Topic: orders}, HighWatermark: 9, LogStartOffset: 2, Records: batches}, got[0])
	require.Equal(t, &partition.EpochEnd{Epoch: 4, Offset: 0}, got[1].Diverging, "the log diverges from its very start")
	require.ErrorIs(t, got[2].Err, metadata.ErrFencedLeaderEpoch)
	require.Nil(t, got[2].Diverging)
}
