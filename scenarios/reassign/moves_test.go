package reassign

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

func TestAMoveUnderLoadFailsNoWrite(t *testing.T) {
	run(t, []int32{1, 2}, func(t *testing.T, r *fixture) {
		r.start(5)
		load := clustertest.StartSlowLoad(t, r.C)
		for _, to := range [][]int32{{3, 4, 5}, {1}, {2, 1}} {
			r.move(to...)
			r.Must(on("orders", to...))
			time.Sleep(100 * time.Millisecond)
		}
		load.Stop()
		require.Empty(t, load.Failed)
		r.written = append(r.written, load.Acked...)
		r.requireSettledOn(2, 1)
	})
}

func TestKAFKA19975_MoveCompletesWhileARetainedReplicaIsDown(t *testing.T) {
	run(t, []int32{1, 2, 3}, func(t *testing.T, r *fixture) {
		r.kill(3)
		r.move(2, 3, 4)
		r.requireSettledOn(2, 3, 4)
		require.Equal(t, []int32{2, 4}, r.Partition("orders", 0).ISR)
	})
}

func TestKIP455_RollbackByName(t *testing.T) {
	run(t, []int32{1, 2, 3}, func(t *testing.T, r *fixture) {
		r.move(3, 4, 5)
		r.Must(brokersim.InISR("orders", 0, 4))
		require.Equal(t, []string{"[3 4 5 1 2] +[4 5] -[1 2]"}, r.listed())
		r.move(1, 2, 3)
		r.requireSettledOn(1, 2, 3)
		require.ErrorIs(t, r.reassign("orders", nil), kerr.NoReassignmentInProgress)
	})
}

func TestKAFKA13972_CancelDeletes(t *testing.T) {
	run(t, []int32{1, 2}, func(t *testing.T, r *fixture) {
		r.move(4, 5)
		r.Must(brokersim.InISR("orders", 0, 4))
		require.Equal(t, 1, r.files(4, ".", "orders-0"))
		r.cancel()
		r.requireSettledOn(1, 2)
		cut := r.Net().Cut([]brokersim.End{brokersim.B(4)}, []brokersim.End{brokersim.B(1)})
		r.move(4)
		again, ok := r.Partition("orders", 0).Replica(4)
		require.True(t, ok)
		require.Zero(t, again.LEO)
		cut.Heal()
		r.requireSettledOn(4)
	})
}

func TestKIP455_OverrideWhileNewLeads(t *testing.T) {
	run(t, []int32{1, 2, 3}, func(t *testing.T, r *fixture) {
		r.move(4, 5, 1)
		r.Must(brokersim.InISR("orders", 0, 4))
		r.ask(kmsg.NewPtrElectLeadersRequest())
		r.move(1, 2, 5)
		require.Equal(t, []string{"[1 2 5 4 3] +[5] -[4 3]"}, r.listed())
		r.Must(brokersim.LedBy("orders", 0, 4))
		r.write()
		r.cancel()
		r.requireSettledOn(1, 2, 3)
		require.Zero(t, clustertest.Count(t, r.C, event.LeaderLost))
	})
}

// Broker 2's waiting fetch reports the offsets of a log that the broker is about to delete. That fetch must not bring it
// back into the ISR.
func TestKAFKA10371_DroppedWhileFetching(t *testing.T) {
	run(t, []int32{1, 2}, func(t *testing.T, r *fixture) {
		r.Broker(2).Pause()
		r.move(1)
		r.move(1, 2)
		time.Sleep(600 * time.Millisecond) // longer than a fetch waits, shorter than the session timeout
		require.Equal(t, []string{"[1 2] +[2] -[]"}, r.listed())
		r.Broker(2).Resume()
		r.Must(brokersim.InISR("orders", 0, 2))
		r.kill(1)
		r.requireSettledOn(1, 2)
	})
}

func TestKIP966_GrowUnderMinISR(t *testing.T) {
	run(t, []int32{1}, func(t *testing.T, r *fixture) {
		r.configure("min.insync.replicas", "2")
		r.write()
		r.move(1, 5)
		r.Must(clustertest.MetadataPropagated)
		all := clustertest.Producer(t, r.C, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
		require.ErrorIs(t, all.ProduceSync(t.Context(), kgo.StringRecord("refused")).FirstErr(), kerr.NotEnoughReplicas)
		clustertest.Produce(t, clustertest.Producer(t, r.C, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())), "taken")
		r.written = append(r.written, "taken")
		r.start(5)
		r.Must(brokersim.FullISR())
		r.requireSettledOn(1, 5)
	})
}

func TestInternalTopicsMove(t *testing.T) {
	run(t, []int32{1}, func(t *testing.T, r *fixture) {
		clustertest.NeedVirtualClients(t)
		admin := kadm.NewClient(clustertest.Client(t, r.C))
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 2, -1)
		require.NoError(t, admin.CommitAllOffsets(t.Context(), "billing", offsets))
		producer := clustertest.Producer(t, r.C, kgo.TransactionalID("pricer"))
		require.NoError(t, producer.BeginTransaction())
		clustertest.Produce(t, producer, "open")
		for _, to := range []int32{2, 3, 2} {
			for _, topic := range []string{metadata.OffsetsTopic, metadata.TransactionsTopic} {
				require.NoError(t, r.reassign(topic, []int32{to}))
				r.Must(on(topic, to))
			}
			fetched, err := admin.FetchOffsets(t.Context(), "billing")
			require.NoError(t, err)
			require.EqualValues(t, 2, fetched["orders"][0].At)
		}
		require.NoError(t, producer.EndTransaction(t.Context(), kgo.TryCommit))
		r.Must(brokersim.LastStable("orders", 0, 5))
	}, brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"))
}
