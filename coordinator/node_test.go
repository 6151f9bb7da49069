package coordinator

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// withQuorum runs a test with a quorum of coordinator nodes in a synctest bubble, in virtual time.
func withQuorum(t *testing.T, nodes int32, test func(t *testing.T, r *testQuorum), kv ...string) {
	synctest.Test(t, func(t *testing.T) {
		r := newTestQuorum(t, nodes, kv...)
		defer r.close()
		test(t, r)
	})
}

func (q *testQuorum) startAll() {
	var ids []int32
	for id := int32(1); id <= q.size; id++ {
		ids = append(ids, id)
	}
	q.start(ids...)
}

// orders returns a request to create the topic orders.
func orders(partitions int32, rf int16) *kmsg.CreateTopicsRequest {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = "orders", partitions, rf
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.Topics = 7, []kmsg.CreateTopicsRequestTopic{t}
	req.TimeoutMillis = 0 // fake brokers create no replicas, so there is nothing to wait for
	return req
}

func (b *fakeBroker) create(req *kmsg.CreateTopicsRequest) {
	b.r.t.Helper()
	for _, t := range b.admin(req).(*kmsg.CreateTopicsResponse).Topics {
		require.NoError(b.r.t, wire.Err(t.ErrorCode))
	}
}

func TestFirstCoordinatorBecomesActiveAtOnce(t *testing.T) {
	for _, size := range []int32{1, 3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			withQuorum(t, size, func(t *testing.T, r *testQuorum) {
				begin := time.Now()
				r.startAll()
				r.active()
				require.Less(t, time.Since(begin), 10*time.Millisecond)
				synctest.Wait()
				require.Len(t, r.eventsOfKind(event.CoordinatorActive), 1)
			})
		})
	}
}

func TestNodesThatComeOneAfterTheOther(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.start(1)
		time.Sleep(3 * time.Second)
		_, ok := r.nodes[1].Active()
		require.False(t, ok, "one of three is no majority")
		r.start(2)
		r.active()
		r.start(3)
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced && b.registered().Epoch > 0 })
	})
}

func TestBrokersRegisterAndTopicsAreMade(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b1, b2 := r.broker(1), r.broker(2)
		begin := time.Now()
		r.eventually(func() bool { return !b1.registered().Fenced && !b2.registered().Fenced })
		require.Less(t, time.Since(begin), 500*time.Millisecond)
		require.NotEqual(t, b1.epoch.Load(), b2.epoch.Load())

		b1.create(orders(3, 2))
		r.eventually(func() bool { return b2.image.Load().TopicByName("orders") != nil })
		topic := b2.image.Load().TopicByName("orders")
		require.Len(t, topic.Partitions, 3)
		for _, p := range topic.Partitions {
			require.Len(t, p.ISR, 2)
		}
		// Every node reaches the same state.
		time.Sleep(3 * time.Second)
		r.requireSameLogs()
	})
}

// requireSameLogs checks that all nodes hold the same bytes at the same metadata offset.
func (q *testQuorum) requireSameLogs() {
	q.t.Helper()
	seen := map[int64]string{}
	images := map[int64]string{}
	for _, n := range q.nodes {
		n.metadataLog.mu.Lock()
		for _, e := range n.metadataLog.entries {
			if old, ok := seen[e.offset]; ok {
				require.Equal(q.t, old, string(e.batch), "at metadata offset %d", e.offset)
			}
			seen[e.offset] = string(e.batch)
		}
		im := n.metadataLog.image
		n.metadataLog.mu.Unlock()
		bytes := string(im.AppendTo(nil))
		if old, ok := images[im.Offset()]; ok {
			require.Equal(q.t, old, bytes, "at metadata offset %d", im.Offset())
		}
		images[im.Offset()] = bytes
	}
}

// requireConverged waits until every node has applied the newest image, and checks that the nodes agree.
func (q *testQuorum) requireConverged() {
	q.t.Helper()
	want := q.active().Image().Offset()
	q.eventually(func() bool {
		for _, n := range q.nodes {
			if n.Image().Offset() < want {
				return false
			}
		}
		return true
	})
	q.requireSameLogs()
}

// If the same process sends its registration again, nothing changes.
func TestRegistrationIsIdempotent(t *testing.T) {
	withQuorum(t, 1, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		again := b.register(-1)
		require.NoError(t, wire.Err(again.ErrorCode))
		require.Equal(t, b.epoch.Load(), again.BrokerEpoch)
		require.False(t, b.registered().Fenced)

		req := b.registration(-1)
		req.ClusterID = "another"
		resp := b.session.do(b.ctx, req).(*kmsg.BrokerRegistrationResponse)
		require.ErrorIs(t, wire.Err(resp.ErrorCode), metadata.ErrInconsistentClusterID)
	})
}

// Another process cannot take the id of a live broker.
func TestDuplicateBrokerIsRefused(t *testing.T) {
	withQuorum(t, 1, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		req := b.registration(-1)
		req.IncarnationID = metadata.UUID{99}
		req.Listeners[0].Port = 9999
		other := r.clients(r.net.Host("broker-9"))
		defer other.close()
		resp := other.do(b.ctx, req).(*kmsg.BrokerRegistrationResponse)
		require.ErrorIs(t, wire.Err(resp.ErrorCode), metadata.ErrDuplicateBrokerRegistration)
		require.Equal(t, b.epoch.Load(), b.registered().Epoch)

		old := b.heartbeat()
		old.BrokerEpoch--
		hb := b.session.do(b.ctx, old).(*kmsg.BrokerHeartbeatResponse)
		require.ErrorIs(t, wire.Err(hb.ErrorCode), metadata.ErrStaleBrokerEpoch)
		old.BrokerID = 7
		hb = b.session.do(b.ctx, old).(*kmsg.BrokerHeartbeatResponse)
		require.ErrorIs(t, wire.Err(hb.ErrorCode), metadata.ErrBrokerIDNotRegistered)
	})
}

// While a registration is being processed, another one may be committed first, such as that of a process that has
// died since, or the broker may be unregistered. The registration must then succeed or fail as a duplicate, because
// that is the only rejection that a broker retries.
func TestRegistration_LostRaceIsRetriable(t *testing.T) {
	withQuorum(t, 1, func(t *testing.T, r *testQuorum) {
		r.startAll()
		first := r.broker(1)
		r.eventually(func() bool { return !first.registered().Fenced })
		seen := first.registered()
		first.kill()
		r.eventually(func() bool { return first.registered().Fenced })
		second := r.broker(1)
		r.eventually(func() bool { return !second.registered().Fenced })

		a := r.active().active.Load()
		require.ErrorIs(t, a.fenceOldIncarnation(seen, seen, time.Now()), metadata.ErrDuplicateBrokerRegistration)
		require.False(t, second.registered().Fenced)
		seen.ID = 7
		require.NoError(t, a.fenceOldIncarnation(seen, seen, time.Now()), "there is no previous process to fence")
	})
}

// A failing disk stops its own node and nothing else, although Raft by itself would panic.
func TestBrokenDiskCrashesTheNodeAlone(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		for _, victim := range []int32{r.active().cfg.ID, r.active().cfg.ID%3 + 1} {
			n := r.nodes[victim]
			r.faults[victim].Full()
			b.create(func() *kmsg.CreateTopicsRequest {
				req := orders(1, 1)
				req.Topics[0].Topic = fmt.Sprintf("topic-%d", victim)
				return req
			}())
			err := <-r.failed
			require.ErrorContains(t, err, "disk")
			require.False(t, errors.Is(err, fs.ErrNotExist))
			require.Equal(t, err, n.Close())
			r.kill(victim)
			r.start(victim)
			time.Sleep(2 * time.Second)
		}
		r.requireConverged()
	})
}

// Close ends everything quickly, whatever the node is doing.
func TestCloseWhilePausedOrCut(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		old := r.active()
		r.gates[old.cfg.ID].Pause()
		time.Sleep(700 * time.Millisecond)
		begin := time.Now()
		require.NoError(t, old.Close())
		require.Less(t, time.Since(begin), time.Second)

		next := r.activeOtherThan(old.cfg.ID)
		r.net.Cut([]string{next.name}, []string{event.CoordinatorNode(1), event.CoordinatorNode(2), event.CoordinatorNode(3), "broker-1"})
		go next.propose(next.active.Load().ctx, state.BeginShutdown{ID: 1, Epoch: b.epoch.Load()})
		time.Sleep(100 * time.Millisecond)
		begin = time.Now()
		require.NoError(t, next.Close())
		require.Less(t, time.Since(begin), time.Second)
	})
}

// On every node, the first start was interrupted after the term and before the
// first entry was written.
func TestBootstrap_CompletesAfterInterruption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTestQuorum(t, 3)
		for _, disk := range r.disks {
			s := mustOpenStore(t, disk)
			require.NoError(t, s.SetUint64([]byte("CurrentTerm"), 1))
			require.NoError(t, s.Close())
		}
		r.start(1, 2, 3)
		defer r.close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := r.nodes[1].WaitActive(ctx)
		require.NoError(t, err)
	})
}
