package broker

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A broker that comes back remembers where a log starts, although no file of the log says so. A
// topic of the same name that is created later starts at 0.
func TestLogStartsAreRemembered(t *testing.T) {
	inBubble(t, 2, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 1, 2)
		leader := c.leader("orders", 0)
		write := func(value string) {
			a, err := c.replica(leader, "orders", 0).Append(t.Context(), singleBatch(value), -1, time.Now())
			require.NoError(t, err)
			require.NoError(t, c.replica(leader, "orders", 0).AwaitCommitted(t.Context(), a))
		}
		write("a")
		require.NoError(t, c.replica(leader, "orders", 0).Log().SetLogStart(1))
		write("b")
		c.eventually("the follower has the new log start", func() bool {
			for _, b := range c.live() {
				if c.replica(b, "orders", 0).Log().LogStartOffset() != 1 {
					return false
				}
			}
			return true
		})
		time.Sleep(checkpointEvery + time.Second)
		n := c.brokers[leader.ID()]
		text, err := vfs.ReadFile(n.disk, logStartsFile)
		require.NoError(t, err)
		require.Equal(t, "0\n1\norders 0 1\n", string(text))
		c.kill(n)
		again := c.start(leader.ID())
		c.eventually("it hosts orders again", func() bool { return c.replica(again, "orders", 0) != nil })
		require.EqualValues(t, 1, c.replica(again, "orders", 0).Log().LogStartOffset())
	})
}

// Without this checkpoint a broker does not know what was deleted. It leaves the ISR as after a
// power loss, and comes back with its leader's log start.
func TestLogStarts_LostCheckpointMakesRestartUnclean(t *testing.T) {
	for name, corrupt := range map[string]func(disk vfs.FS) error{
		"missing": func(disk vfs.FS) error { return disk.Remove(logStartsFile) },
		"torn":    func(disk vfs.FS) error { return vfs.WriteFileSynced(disk, logStartsFile, []byte("0\n1\norders 0")) },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 2, nil, func(t *testing.T, c *cluster) {
				c.awaitUnfenced()
				c.createTopic("orders", 1, 2)
				leader := c.leader("orders", 0)
				r := c.replica(leader, "orders", 0)
				a, err := r.Append(t.Context(), batchOf([]string{"a", "b", "c"}), -1, time.Now())
				require.NoError(t, err)
				require.NoError(t, r.AwaitCommitted(t.Context(), a))
				d, err := r.DeleteRecords(t.Context(), 2)
				require.NoError(t, err)
				require.NoError(t, leader.logs.LogStarts().SaveLogStarts())
				low, err := r.AwaitLowWatermark(t.Context(), d)
				require.NoError(t, err)
				require.EqualValues(t, 2, low)
				id := 3 - leader.ID()
				n := c.brokers[id]
				c.kill(n)
				require.NoError(t, corrupt(n.disk))
				c.awaitFenced(id)
				again := c.start(id)
				c.awaitUnfenced()
				registered := slices.DeleteFunc(c.events.Newest(4096), func(e event.Event) bool {
					return e.Kind != event.BrokerRegistered || e.Data["broker"] != id
				})
				require.Equal(t, false, registered[1].Data["clean"])
				c.eventually("it is back in the ISR", func() bool {
					s := c.state(leader, "orders", 0)
					return len(s.ISR) == 2
				})
				require.EqualValues(t, 2, c.replica(again, "orders", 0).Log().LogStartOffset())
				require.EqualValues(t, 2, c.replica(again, "orders", 0).DurableStart())
			})
		})
	}
}

// A log is reset to a lower start offset, and the broker loses power right after. The old checkpoint entry must not
// hide the records that the log has fetched since.
func TestALowerLogStartIsOnTheDiskFirst(t *testing.T) {
	inBubble(t, 2, nil, func(t *testing.T, c *cluster) {
		c.awaitUnfenced()
		c.createTopic("orders", 1, 2)
		leader := c.leader("orders", 0)
		r := c.replica(leader, "orders", 0)
		a, err := r.Append(t.Context(), batchOf([]string{"a", "b", "c"}), -1, time.Now())
		require.NoError(t, err)
		require.NoError(t, r.AwaitCommitted(t.Context(), a))
		id := 3 - leader.ID()
		n := c.brokers[id]
		follower := c.replica(n.broker, "orders", 0)
		require.NoError(t, n.broker.logs.LogStarts().LowerLogStart(follower, 9, func() error { return follower.Log().Reset(9) }))
		require.NoError(t, n.broker.logs.LogStarts().SaveLogStarts())
		entry := func() string {
			text, err := vfs.ReadFile(n.disk, logStartsFile)
			require.NoError(t, err)
			return string(text)
		}
		require.Contains(t, entry(), "orders 0 9")
		// The leader's log ends at 3, so the follower cuts its log back to there.
		c.eventually("it follows again", func() bool { return follower.Log().LogEndOffset() == 3 })
		require.NotContains(t, entry(), "orders 0 9")
		a, err = r.Append(t.Context(), batchOf([]string{"d"}), -1, time.Now())
		require.NoError(t, err)
		require.NoError(t, r.AwaitCommitted(t.Context(), a))
		require.NoError(t, follower.Log().Sync())
		c.powerOff(n)
		again := c.start(id)
		c.eventually("it hosts orders again", func() bool { return c.replica(again, "orders", 0) != nil })
		log := c.replica(again, "orders", 0).Log()
		require.Equal(t, []int64{3, 4}, []int64{log.LogStartOffset(), log.LogEndOffset()})
	})
}
