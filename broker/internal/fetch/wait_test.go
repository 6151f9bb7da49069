package fetch

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/replication"
)

func TestWakeTimer_FiresEarlyButNeverLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a wakeTimer
		began := time.Now()
		ringsAt := func(end time.Duration) time.Duration {
			<-a.fireBy(began.Add(end * time.Second))
			return a.markFired().Sub(began) / time.Second
		}
		a.fireBy(began.Add(2 * time.Second))
		require.EqualValues(t, 2, ringsAt(5), "for a request that has ended")
		require.EqualValues(t, 5, ringsAt(5))
		a.fireBy(began.Add(time.Minute))
		require.EqualValues(t, 6, ringsAt(6), "a request may have less time than the one before")

		fired := a.fireBy(began.Add(7 * time.Second))
		a.stop()
		time.Sleep(time.Minute)
		require.Empty(t, fired)
	})
}

// A partition may be read twice for one request: a leader whose epoch has not begun rejects its followers, and the
// epoch may begin before the response is sent. The second read must then record the follower's position, because the
// follower sends it only once.
func TestFetch_FollowerPositionRecordedAfterRejectedRead(t *testing.T) {
	for _, sentHW := range []int64{-1, 0} { // the high watermark that was sent to the follower in the previous epoch
		synctest.Test(t, func(t *testing.T) {
			server, leader := leaderWithOneRecord(t)
			known := func() int64 { return leader.Status().Followers[0].LogEndOffset }

			s := sessionOf(2, 0)
			s.watching, s.number = true, 1000
			defer s.close()
			p := s.parts[s.key("orders", [16]byte{}, 0)]
			p.offset, p.currentEpoch, p.sentHW = 1, leader.Status().LeaderEpoch+1, sentHW
			f := &fetch{server: server, session: s, followerEpoch: -1, minBytes: 1, maxBytes: 1 << 20}
			f.readQueued()
			require.ErrorIs(t, p.read.err, metadata.ErrUnknownLeaderEpoch)
			require.NotEqualValues(t, 1, known())

			p.currentEpoch-- // has the same effect as a rise of the leader's epoch
			p.News(leader, replication.LogEndMoved)
			f.passes = 0 // continues the same pass
			f.readQueued()
			require.NoError(t, p.read.err)
			require.EqualValues(t, 1, known())
		})
	}
}

// leaderWithOneRecord returns the server of broker 1, which leads orders-0 with broker 2 as its follower.
func leaderWithOneRecord(t *testing.T) (*Server, *replication.Replica) {
	t.Helper()
	configs, err := metadata.NewBrokerConfig(nil)
	require.NoError(t, err)
	state := metadata.Partition{Replicas: []int32{1, 2}, ISR: []int32{1, 2}, Leader: 1}
	topic := metadata.Topic{Name: "orders", ID: metadata.UUID{1}, Partitions: []metadata.Partition{state}}
	var image atomic.Pointer[metadata.Image]
	image.Store(metadata.NewImage("c").Apply(1, []metadata.Delta{metadata.TopicCreated{Topic: topic}}))

	log, _, err := partition.Open(vfs.NewMem(0), "orders-0", partition.ConfigOf(configs.TopicDefaults))
	require.NoError(t, err)
	t.Cleanup(func() { log.Close() })
	leader := replication.NewReplica(replication.ReplicaConfig{
		Topic: topic.Name, ID: metadata.TopicIDPartition{Topic: topic.ID}, Self: 1, Log: log, Image: image.Load,
		SelfEpoch:  func() int64 { return 1 },
		Config:     func() metadata.TopicConfig { return configs.TopicDefaults },
		LagTimeMax: func() time.Duration { return time.Minute },
		Events:     event.Discard, Failed: func(err error) { t.Error(err) },
	})
	t.Cleanup(leader.Close)
	leader.Apply(state, time.Now())
	leader.BeginPendingRole()
	_, err = leader.Append(t.Context(), batchtest.NewBatch("x"), 1, time.Now())
	require.NoError(t, err)

	replicas := new(hosted.Table)
	replicas.Add(&hosted.Replica{Replica: leader, Log: log})
	return NewServer(Config{
		Lookup: hosted.NewLookup(1, replicas, &image, &image), Throttle: noThrottle{},
		Configs: func() *metadata.BrokerConfig { return configs },
	}), leader
}

type noThrottle struct{ replication.Throttle }

func (noThrottle) On() bool { return false }
