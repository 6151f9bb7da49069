package disks

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestTopicNames_ThatTheDiskCannotStoreAreRejected(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		cl := clustertest.Producer(t, c, kgo.AllowAutoTopicCreation())
		admin := kadm.NewClient(cl)
		for name, why := range map[string]string{
			"Orders":              `"Orders" collides with "orders"`,
			"__Consumer_Offsets":  `collides with "__consumer_offsets"`,
			"__TRANSACTION_STATE": `collides with "__transaction_state"`,
			"aux.events":          `Windows reserves "aux"`,
			"COM1.a.b":            `Windows reserves "COM1"`,
		} {
			err := c.Cluster.CreateTopic(name, 1, 3)
			require.ErrorIs(t, err, kerr.InvalidTopicException)
			require.ErrorContains(t, err, why)
			validated, err := admin.ValidateCreateTopics(t.Context(), 1, 3, nil, name)
			require.NoError(t, err)
			require.ErrorIs(t, validated[name].Err, kerr.InvalidTopicException)
			require.ErrorIs(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: name}).FirstErr(), kerr.InvalidTopicException)
		}

		created, err := admin.CreateTopics(t.Context(), 1, 3, nil, "ORDERS", "orders", "Bills", "bills", "nul", "console.log", "a/b", "dot.")
		require.NoError(t, err)
		got := map[string]error{}
		for name, topic := range created {
			got[name] = topic.Err
		}
		require.Equal(t, map[string]error{
			"ORDERS": kerr.InvalidTopicException, "orders": kerr.TopicAlreadyExists, "Bills": nil, "bills": kerr.InvalidTopicException,
			"nul": nil, "console.log": nil, "a/b": kerr.InvalidTopicException, "dot.": nil,
		}, got)
		c.Must(brokersim.FullISR())
	}, clustertest.Orders(), brokersim.BrokerConfig("auto.create.topics.enable=true"))
}

func TestTopicNames_OneOfConcurrentSpellingsIsCreated(t *testing.T) {
	onWindows(t, func(t *testing.T, c *brokertest.C) {
		for _, n := range c.Coordinator().Nodes() {
			n.Disk().Slow(0, 10*time.Millisecond) // so that every request arrives before the first is committed
		}
		var created atomic.Int32
		var wg sync.WaitGroup
		for _, name := range []string{"bills", "Bills", "BILLS"} {
			wg.Go(func() {
				if c.Cluster.CreateTopic(name, 1, 3) == nil {
					created.Add(1)
				}
			})
		}
		wg.Wait()
		require.EqualValues(t, 1, created.Load())
	}, clustertest.Orders())
}

// The disk decides: memory accepts both names on every system, and a data directory does if its file
// system does.
func TestTopicNames_ThatDifferInCaseDependOnTheDisk(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "probe"), nil, 0o644))
	_, err := os.Stat(filepath.Join(dir, "PROBE"))
	ignoresCase := err == nil
	brokertest.Virtual(t, func(t *testing.T) {
		opts := []brokersim.Option{brokersim.Brokers(1), brokersim.InMemoryClients(), brokersim.Topic("orders", 1, 1), brokersim.Topic("Orders", 1, 1)}
		brokertest.Start(t, opts...)
		c, err := brokersim.New(t.Context(), append(opts, brokersim.DataDir(filepath.Join(dir, "data")))...)
		if ignoresCase {
			require.ErrorContains(t, err, `"Orders" collides with "orders"`)
			return
		}
		require.NoError(t, err)
		require.NoError(t, c.Close())
	})
}
