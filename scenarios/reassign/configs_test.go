package reassign

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

func TestKAFKA16540_MinISRClearsELR(t *testing.T) {
	run(t, []int32{1, 2}, func(t *testing.T, r *fixture) {
		r.configure("min.insync.replicas", "2")
		r.kill(2)
		require.Equal(t, []int32{2}, r.Partition("orders", 0).ELR)
		r.configure("min.insync.replicas", "1")
		r.write()
		r.kill(1)
		r.start(2)
		require.Equal(t, metadata.NoLeader, r.Partition("orders", 0).Leader)
		r.start(1)
		r.requireSettledOn(1, 2)
	})
}

func TestAConfigReachesAnOpenLog(t *testing.T) {
	run(t, []int32{4}, func(t *testing.T, r *fixture) {
		segmentsWith := func(size string) int {
			r.configure("segment.bytes", size)
			r.write()
			return r.files(4, "orders-0", ".log")
		}
		restore := guard.ConfigReachesLog.Remove()
		defer restore()
		require.Equal(t, 1, segmentsWith("101"), "the mutant")
		restore()
		require.Equal(t, 4, segmentsWith("100"))
	})
}
