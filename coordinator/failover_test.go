package coordinator

import (
	"fmt"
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

// A failover of the active node, for whatever reason, fences no broker.
func TestFailover_FencesNoBroker(t *testing.T) {
	for name, end := range map[string]func(r *testQuorum, id int32) (undo func()){
		"kill":  func(r *testQuorum, id int32) func() { r.kill(id); return func() { r.start(id) } },
		"power": func(r *testQuorum, id int32) func() { r.powerOff(id); return func() { r.start(id) } },
		"pause": func(r *testQuorum, id int32) func() { r.gates[id].Pause(); return func() { r.gates[id].Resume() } },
		"cut": func(r *testQuorum, id int32) func() {
			var others []string
			for other := range r.nodes {
				if other != id {
					others = append(others, event.CoordinatorNode(other))
				}
			}
			return r.net.Cut([]string{event.CoordinatorNode(id)}, others)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
				r.startAll()
				bs := []*fakeBroker{r.broker(1), r.broker(2), r.broker(3)}
				for _, b := range bs {
					r.eventually(func() bool { return !b.registered().Fenced })
				}
				bs[0].create(orders(6, 3))
				for range 3 {
					old := r.active().cfg.ID
					begin := time.Now()
					undo := end(r, old)
					r.activeOtherThan(old)
					t.Logf("coordinator %d is replaced after %v", old, time.Since(begin))
					require.Less(t, time.Since(begin), 5*time.Second)
					time.Sleep(5 * time.Second)
					undo()
					time.Sleep(5 * time.Second)
				}
				require.Empty(t, r.eventsOfKind(event.BrokerFenced))
				require.Empty(t, r.eventsOfKind(event.SessionExpired))
				r.requireConverged()
			})
		})
	}
}

// Any minority of the nodes may crash, again and again, while topics are created. Nothing that was
// acknowledged disappears.
func TestAnyMinorityMayCrash(t *testing.T) {
	withQuorum(t, 5, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		made := 0
		for round := range int32(5) {
			x, y := 1+round, 1+(round+2)%5
			r.kill(x)
			r.powerOff(y)
			req := orders(1, 1)
			req.Topics[0].Topic = fmt.Sprintf("topic-%d", round)
			begin := time.Now()
			b.create(req)
			t.Logf("round %d: made after %v", round, time.Since(begin))
			made++
			r.start(x, y)
			require.Equal(t, made, r.active().Image().TopicCount())
		}
		r.requireConverged()
	})
}

func TestRestartOfAllKeepsEverything(t *testing.T) {
	for name, down := range map[string]func(r *testQuorum, id int32){"kill": (*testQuorum).kill, "power": (*testQuorum).powerOff} {
		t.Run(name, func(t *testing.T) {
			withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
				r.snapshotEvery = 8
				r.startAll()
				b := r.broker(1)
				r.eventually(func() bool { return !b.registered().Fenced })
				for i := range 20 {
					req := orders(2, 1)
					req.Topics[0].Topic = fmt.Sprintf("topic-%d", i)
					b.create(req)
				}
				before := r.active().Image()
				b.stop()
				for id := int32(1); id <= 3; id++ {
					down(r, id)
				}
				begin := time.Now()
				r.startAll()
				after := r.active().Image()
				require.Less(t, time.Since(begin), 10*time.Millisecond)
				require.Equal(t, 20, after.TopicCount())
				for topic := range before.Topics() {
					require.Equal(t, topic.ID, after.TopicByName(topic.Name).ID)
				}
				r.requireConverged()
			})
		})
	}
}

// A snapshot restores a node that lost its disk (InstallSnapshot) and a broker that is far behind (FetchSnapshot).
// Restore replaces the whole state while new entries keep arriving.
func TestSnapshots_RestoreNodesAndBrokers(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.snapshotEvery = 64
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		victim := r.activeOtherThan(0).cfg.ID%3 + 1 // not the active node
		r.kill(victim)
		make := func(from, to int) {
			for i := from; i < to; i++ {
				req := orders(1, 1)
				req.Topics[0].Topic = fmt.Sprintf("topic-%d", i)
				b.create(req)
				time.Sleep(10 * time.Millisecond)
			}
		}
		make(0, 400)
		first, _ := r.active().store.FirstIndex()
		require.Greater(t, first, uint64(1), "the log was compacted")
		r.disks[victim].Wipe()
		r.start(victim)
		make(400, 420)
		r.requireConverged()
		require.Equal(t, 420, r.nodes[victim].Image().TopicCount())
		require.NotZero(t, r.nodes[victim].store.(*store).snaps.newest())

		// The metadata log of the restored node starts at its snapshot, so a broker that fetches from the beginning
		// needs the whole image.
		far := r.newBrokerProcess(2)
		c := r.clients(far.host)
		defer c.close()
		c.at.Store(victim - 1)
		resp, err := c.sendOnce(far.ctx, metadataFetch(1, 0))
		require.NoError(t, err)
		p := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
		require.Empty(t, p.RecordBatches)
		far.fetchSnapshot(c, p.SnapshotID.EndOffset, p.SnapshotID.Epoch)
		require.EqualValues(t, 1, far.snapshots.Load())
		require.Equal(t, r.nodes[victim].Image().AppendTo(nil), far.image.Load().AppendTo(nil))
	})
}

// The active node dies while a command is between append and commit, or between commit and response. The command
// takes effect once or not at all, and retrying it is safe.
func TestFailover_DuringCommand(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		for round := range 6 {
			old := r.active()
			req := kmsg.NewPtrAllocateProducerIDsRequest()
			req.BrokerID, req.BrokerEpoch = b.id, b.epoch.Load()
			before := old.Image().NextProducerID()
			done := make(chan *kmsg.AllocateProducerIDsResponse, 1)
			go func() { done <- b.others.do(b.ctx, req).(*kmsg.AllocateProducerIDsResponse) }()
			if round%2 == 0 {
				synctest.Wait() // the command is committed, and the response may have been sent
			}
			r.kill(old.cfg.ID)
			resp := <-done
			require.NoError(t, wire.Err(resp.ErrorCode))
			taken := (r.active().Image().NextProducerID() - before) / producerIDBlock
			require.Contains(t, []int64{1, 2}, taken, "one block, or two if the first response was lost")
			require.Equal(t, r.active().Image().NextProducerID()-producerIDBlock, resp.ProducerIDStart)
			r.start(old.cfg.ID)
			time.Sleep(2 * time.Second)
		}
		require.Empty(t, r.eventsOfKind(event.BrokerFenced))
	})
}

// An active node that is partitioned from the others commits nothing, returns errors within one leader lease, and
// does not serve stale reads as current.
func TestPartitionedLeader_CommitsNothing(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.broker(1)
		r.eventually(func() bool { return !b.registered().Fenced })
		old := r.active()
		a := old.active.Load()
		var others []string
		for id := range r.nodes {
			if id != old.cfg.ID {
				others = append(others, event.CoordinatorNode(id))
			}
		}
		heal := r.net.Cut([]string{old.name}, others)
		begin := time.Now()
		_, err := old.propose(a.ctx, state.FenceBroker{ID: 1, Epoch: b.epoch.Load(), Reason: "a zombie says so"})
		require.ErrorIs(t, err, metadata.ErrNotController)
		require.Less(t, time.Since(begin), 1100*time.Millisecond)
		require.ErrorIs(t, old.verifyLeadership(a.ctx), metadata.ErrNotController)
		_, err = a.describeQuorum(kmsg.NewPtrDescribeQuorumRequest())
		require.ErrorIs(t, err, metadata.ErrNotController)
		fresh := r.activeOtherThan(old.cfg.ID)
		heal()
		time.Sleep(5 * time.Second)
		require.False(t, b.registered().Fenced, "the zombie's entry was replaced")
		require.Empty(t, r.eventsOfKind(event.BrokerFenced))
		_, ok := old.Active()
		require.False(t, ok)
		require.Equal(t, fresh.Image().AppendTo(nil), old.Image().AppendTo(nil))
	})
}

// Raft's leadership transfer can get stuck, so it is never used. campaign uses only its last step, a TimeoutNow to
// the node itself, and only when no node leads.
func TestCampaign_DoesNotDeposeLeader(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		old := r.active()
		term, _ := old.Active()
		time.Sleep(3 * time.Second)
		for _, n := range r.nodes {
			n.campaign()
		}
		time.Sleep(3 * time.Second)
		other := old.cfg.ID%3 + 1
		r.kill(other)
		time.Sleep(10 * time.Second) // the leader's retries have become rare by now
		r.start(other)
		time.Sleep(3 * time.Second)
		now, ok := old.Active()
		require.True(t, ok)
		require.Equal(t, term, now)
	})
}
