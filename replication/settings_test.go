package replication

import (
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// min.insync.replicas rises to 2, and then the ISR shrinks to the leader while a Tick is running. The leader must
// not use the old value to commit records that the removed replica, now in the ELR, lacks.
func TestLeader_ConfigIsAsNewAsState(t *testing.T) {
	r := standalone(t, vfs.NewMem(1), 0)
	var config atomic.Pointer[metadata.TopicConfig]
	config.Store(topicConfig(t))
	var meanwhile func()
	r.cfg.Config = func() metadata.TopicConfig {
		now := *config.Load()
		if f := meanwhile; f != nil {
			meanwhile = nil
			f()
		}
		return now
	}
	state := led(4, 2, 1)
	r.Apply(state, time.Now())
	r.BeginPendingRole()
	r.mustAppend(t, 1, "a")
	require.Zero(t, r.HighWatermark())

	applied := make(chan bool)
	meanwhile = func() {
		larger := *topicConfig(t)
		larger.MinInsyncReplicas = 2
		config.Store(&larger)
		alone := state
		alone.ISR, alone.ELR, alone.PartitionEpoch = []int32{2}, []int32{1}, state.PartitionEpoch+1
		go func() { r.Apply(alone, time.Now()); close(applied) }()
		for range 10_000 { // so that the new state comes first, if it can
			runtime.Gosched()
		}
	}
	r.Tick(time.Now())
	<-applied
	require.Zero(t, r.HighWatermark())
}
