package broker

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// A broker is killed while it removes the log of the second of two deleted topics. Its next start finds no damage,
// and is clean.
func TestKilledWhileItRemovesLogs(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		n := c.brokers[1]
		for _, topic := range []string{"first", "second"} {
			c.createTopic(topic, 1, 1)
			c.write(n.broker, topic, 0, "a")
			require.NoError(t, c.replica(n.broker, topic, 0).Log().Checkpoint(time.Now()))
		}
		time.Sleep(2 * checkpointEvery)
		held, release := n.faults.Hold(vfs.OpRemove, "first-0*/*.snapshot")
		c.deleteTopic("first")
		<-held
		c.deleteTopic("second")
		held, _ = n.faults.Hold(vfs.OpRemove, "second-0*/*.snapshot")
		release()
		<-held
		c.kill(n)
		n.faults.HealAll()

		c.start(1)
		require.NotContains(t, c.kinds(), event.LogDamaged)
		require.NotEqual(t, int64(-1), n.broker.lifecycle.cleanEpoch)
		names, err := n.disk.List(".")
		require.NoError(t, err)
		require.NotContains(t, strings.Join(names, " "), "second", "what was left is gone")
	})
}

// A topic is deleted while a write of the high watermarks waits for the lock. That write must not include the deleted
// topic.
func TestHighWatermarksAreCollectedWhenTheyAreWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := highWatermarks{newCheckpointFile(vfs.NewMem(0), highWatermarksFile)}
		marks := offsetCheckpoint{{Topic: "orders", Partition: 0}: 1}
		f.sem <- struct{}{}
		defer runAfter(0, func() { require.NoError(t, f.write(func() offsetCheckpoint { return marks })) })()
		synctest.Wait()
		marks = offsetCheckpoint{}
		<-f.sem
		synctest.Wait()
		require.False(t, f.has(metadata.TopicPartition{Topic: "orders", Partition: 0}))
	})
}

func TestDeleteDirName(t *testing.T) {
	for _, tp := range []metadata.TopicPartition{{Topic: "orders", Partition: 0}, {Topic: "a.b-1", Partition: 2}, {Topic: strings.Repeat("x", 249), Partition: 12345}} {
		dir := deleteDirName(tp)
		require.True(t, isDeleteDir(dir), dir)
		require.LessOrEqual(t, len(dir), 255)
		_, isLog := parseLogDir(dir)
		require.False(t, isLog, dir)
	}
	for _, dir := range []string{"orders-0", "orders-delete", "-delete", "my.files-delete", "x-delete-0"} {
		require.False(t, isDeleteDir(dir), dir)
	}
}
