package reassign

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

func TestBrokerDiesDuringMove(t *testing.T) {
	for who, ids := range map[string][]int32{
		"an added replica": {4}, "the leader, to be removed": {1}, "a replica that stays": {3}, "all old ones": {1, 2, 3},
	} {
		for _, when := range []string{"before the copy", "half-way", "afterwards"} {
			t.Run(who+"/"+when, func(t *testing.T) {
				testmain.OneIn(t, 3)
				run(t, []int32{1, 2, 3}, func(t *testing.T, r *fixture) { killDuringMove(t, r, ids, when) })
			})
		}
	}
}

func killDuringMove(t *testing.T, r *fixture, ids []int32, when string) {
	cut := r.Net().Cut([]brokersim.End{brokersim.B(4)}, []brokersim.End{brokersim.B(1), brokersim.B(2), brokersim.B(3)})
	r.move(3, 4, 5)
	if when != "before the copy" {
		cut.Heal()
		r.Must(brokersim.InISR("orders", 0, 4))
	}
	if when == "afterwards" {
		r.start(5)
		r.Must(on("orders", 3, 4, 5))
	}
	r.kill(ids...)
	cut.Heal()
	if when != "afterwards" {
		r.start(5)
	}
	switch {
	case len(ids) == 3 && when == "before the copy":
		r.Must(brokersim.NoLeader("orders", 0))
		require.ErrorIs(t, r.reassign("orders", nil), kerr.InvalidReplicaAssignment)
	case ids[0] == 4 && when != "afterwards":
		r.Must(brokersim.InISR("orders", 0, 5))
		r.write()
		require.Len(t, r.listed(), 1)
	default:
		r.requireSettledOn(3, 4, 5)
	}
	r.start(ids...)
	r.Must(brokersim.FullISR())
	r.requireSettledOn(3, 4, 5)
}

func TestTheActiveCoordinatorDies(t *testing.T) {
	run(t, []int32{1, 2}, func(t *testing.T, r *fixture) {
		r.move(4, 5)
		r.configure("retention.ms", "-1")
		require.NoError(t, r.Coordinator().Active().PowerOff())
		r.configure("min.insync.replicas", "2") // the request goes to the dead node first
		require.Equal(t, []string{"[4 5 1 2] +[4 5] -[1 2]"}, r.listed())
		r.configure("retention.ms", "-1") // changes nothing if the earlier change survived the failover
		r.start(5)
		r.requireSettledOn(4, 5)
		require.Equal(t, 2, r.Partition("orders", 0).MinISR)
		require.Equal(t, 2, clustertest.Count(t, r.C, event.ConfigChanged))
		require.Equal(t, 2, clustertest.Count(t, r.C, event.ReassignmentBegun, event.ReassignmentCompleted))
	}, brokersim.Coordinators(3))
}

func TestADroppedBrokerLearnsOfItFromASnapshot(t *testing.T) {
	run(t, []int32{2, 1}, func(t *testing.T, r *fixture) {
		node := r.Coordinator().Active()
		snapshots, stop := clustertest.CountRequests(r.C, brokersim.B(1), brokersim.Q(node.ID()), kmsg.FetchSnapshot)
		defer stop()
		r.Broker(1).Pause()
		r.Must(brokersim.NotInISR("orders", 0, 1))
		r.move(2)
		r.move(4, 5)
		for i := range 10 {
			r.configure("flush.messages", strconv.Itoa(1+i))
		}
		time.Sleep(3 * time.Second) // until Raft takes a snapshot; the restarted node has no older entries
		require.NoError(t, node.Kill())
		require.NoError(t, node.Start())
		r.start(5)
		r.Broker(1).Resume()
		r.requireSettledOn(4, 5)
		require.Positive(t, snapshots.Load())
	}, brokersim.Coordinators(1), brokersim.SnapshotEvery(4))
}

func TestABrokerIsUnregisteredWhileItLeads(t *testing.T) {
	run(t, []int32{1, 2}, func(t *testing.T, r *fixture) {
		unregister := func() error {
			return kerr.ErrorForCode(r.ask(&kmsg.UnregisterBrokerRequest{BrokerID: 1}).(*kmsg.UnregisterBrokerResponse).ErrorCode)
		}
		require.NoError(t, unregister())
		require.ErrorIs(t, unregister(), kerr.BrokerIDNotRegistered)
		require.ErrorIs(t, r.reassign("orders", []int32{1}), kerr.InvalidReplicaAssignment)
		clustertest.RequireFailed(t, r.C, r.Broker(1), "unregistered")
		r.requireSettledOn(1, 2)
		r.start(1)
		r.Must(brokersim.InISR("orders", 0, 1))
	})
}
