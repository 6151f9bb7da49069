package disks

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// Several syncs fail at once on a disk that is also slow. The broker takes a while to record its failure on disk, and
// virtual time must keep advancing meanwhile.
func TestSeveralSyncsFailOnASlowDisk(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 6, 3, "min.insync.replicas=2", "flush.messages=1"))
		b := c.Leader("orders", 0)
		b.Disk().Slow(300*time.Millisecond, 300*time.Millisecond)
		heal := machine.Of(b).Faults.Fail(vfs.OpSync, "*.log", syscall.EIO)
		var producers []*kgo.Client
		for i := range int32(6) {
			p := clustertest.Client(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
			p.Produce(t.Context(), &kgo.Record{Topic: "orders", Partition: i, Value: fmt.Append(nil, i)}, nil)
			producers = append(producers, p)
			time.Sleep(50 * time.Millisecond)
		}
		clustertest.RequireFailed(t, c, b, "input/output error")
		heal()
		c.Heal()
		require.NoError(t, b.Start())
		c.Must(brokersim.FullISR())
		for _, p := range producers {
			require.NoError(t, p.Flush(t.Context()))
		}
	})
}
