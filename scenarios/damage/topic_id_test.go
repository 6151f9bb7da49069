package damage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// The topic id in the last known leader's partition.metadata is missing or damaged. The broker must not treat the log as
// that of a deleted topic and lead with an empty one. It reports the damage and stops, and leads with all records once
// the file is repaired.
func TestDamagedTopicID_LastLeaderKeepsItsLog(t *testing.T) {
	const name = "orders-0/partition.metadata"
	for how, hurt := range map[string]func(t *testing.T, disk vfs.FS){
		"removed":       func(t *testing.T, disk vfs.FS) { require.NoError(t, disk.Remove(name)) },
		"newer version": func(t *testing.T, disk vfs.FS) { clustertest.FlipBit(t, disk, name, 0.15) },
		"another topic": func(t *testing.T, disk vfs.FS) { clustertest.FlipBit(t, disk, name, 0.5) },
	} {
		t.Run(how, func(t *testing.T) {
			clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
				clustertest.Produce(t, clustertest.Producer(t, c), "a")
				c.Must(brokersim.Replicated("orders", 0, 1))
				time.Sleep(6 * time.Second) // until the high watermark is checkpointed
				last := c.Leader("orders", 0)
				require.NoError(t, last.Kill())
				c.Must(brokersim.NoLeader("orders", 0))
				disk := machine.Of(last).Disk
				before, err := vfs.ReadFile(disk, name)
				require.NoError(t, err)
				hurt(t, disk)

				require.NoError(t, last.Start())
				clustertest.RequireFailed(t, c, last, "partition.metadata is corrupt", "the topic")
				require.NoError(t, vfs.WriteFileSynced(disk, name, before))
				require.NoError(t, last.Start())
				c.Must(brokersim.LedBy("orders", 0, last.ID()))
				require.Equal(t, []string{"a"}, clustertest.Consume(t, c, 1))
			}, brokersim.Topic("orders", 1, 1))
		})
	}
}
