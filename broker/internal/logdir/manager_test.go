package logdir

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// A broker that has failed to open a log because its topic id does not match may process more changes to the
// partition before it stops. Each attempt must fail, or the broker would remove the log after all.
func TestLogManager_TopicMismatchFailsEveryTime(t *testing.T) {
	name := metadata.TopicPartition{Topic: "orders", Partition: 0}
	logs := &Manager{
		cfg:        Config{ID: 1},
		recovered:  map[string]*recoveredLog{name.String(): {topic: metadata.UUID{2}}},
		watermarks: offsetCheckpoint{name: 1},
	}
	state := metadata.Partition{Replicas: []int32{1}, LastKnownLeader: 1}
	for range 3 {
		_, err := logs.Open(name, metadata.UUID{1}, partition.Config{}, state)
		require.ErrorContains(t, err, "it names the topic")
		require.Contains(t, logs.recovered, name.String())
	}
}

// After a restart, compaction continues where it ended.
func TestRecover_LoadsCleanerOffsets(t *testing.T) {
	disk := vfs.NewMem(0)
	log, _, err := partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(t, err)
	_, err = log.AppendAsFollower(batchtest.NewBatch("a", "b", "c"), 0)
	require.NoError(t, err)
	log.Close()
	require.NoError(t, vfs.WriteFileSynced(disk, cleanerOffsetsFile, []byte("0\n1\norders 0 2\n")))

	configs, err := metadata.NewBrokerConfig(nil)
	require.NoError(t, err)
	m := NewManager(Config{
		ID: 1, FS: disk, Events: event.Discard, Logger: slog.New(slog.DiscardHandler),
		Configs: func() *metadata.BrokerConfig { return configs }, Replicas: new(hosted.Table),
	})
	defer m.Close()
	_, err = m.Recover()
	require.NoError(t, err)
	require.EqualValues(t, 2, m.checkpoints.cleanerOffsets.of(metadata.TopicPartition{Topic: "orders", Partition: 0}))
}
