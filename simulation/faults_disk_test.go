package simulation_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/simulation"
)

// On a slow disk, a write that began during a disk fault fails long after the disk was healed.
// The broker shuts down only then, and is restarted all the same.
func TestADiskFailsLate(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		faults := simulation.NewDiskFaults(t, c)
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a")
		leader := c.Leader("orders", 0)
		faults.Slow(leader, time.Second)
		time.AfterFunc(50*time.Millisecond, func() { p.Produce(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("b")}, nil) })
		require.True(t, faults.Fail(leader, 100*time.Millisecond), "the broker may still shut down")
		require.Equal(t, brokersim.Running, leader.Process())
		clustertest.RequireFailed(t, c, leader, "input/output error")
		require.Empty(t, faults.Heal())
		c.Must(brokersim.FullISR())
	})
}

// A broker that shuts down because of a fault that the simulation did not inject stays down and is reported.
func TestAnUnexplainedBrokerFailureIsReported(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		faults := simulation.NewDiskFaults(t, c)
		leader := c.Leader("orders", 0)
		require.False(t, faults.Fail(leader, time.Millisecond), "no client writes")
		f := leader.Disk().Fail(syscall.EROFS)
		clustertest.Produce(t, clustertest.Producer(t, c), "a")
		clustertest.RequireFailed(t, c, leader, "read-only file system")
		f.Heal()
		time.Sleep(time.Second)
		errs := faults.Heal()
		require.Len(t, errs, 1)
		require.ErrorContains(t, errs[0], leader.Name()+" is failed although no fault has stopped it")
		require.NoError(t, leader.Start())
	})
}
