package admin

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// abortBeforeOpenTransaction leaves aborted records just below the last stable offset, with their marker above it.
func abortBeforeOpenTransaction(t *testing.T, c *brokertest.C, aborted ...string) {
	first := franz.Client(t, c, kgo.TransactionalID("first"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	second := franz.Client(t, c, kgo.TransactionalID("second"))
	require.NoError(t, first.BeginTransaction())
	franz.Write(t, first, "orders", aborted...)
	require.NoError(t, second.BeginTransaction())
	franz.Write(t, second, "orders", "open")
	require.NoError(t, first.EndTransaction(t.Context(), kgo.TryAbort))
	time.Sleep(time.Second)
}

func TestConsume_EndsAfterAbortedRecords(t *testing.T) {
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		s.ok("produce orders plain --remote")
		large := strings.Repeat("x", 600_000) // several fetches are needed to pass three of these
		abortBeforeOpenTransaction(s.T, c, large, large, large)

		began := time.Now()
		require.Equal(s, "plain\n", s.ok("consume orders -e --read-committed"))
		require.Empty(s, s.ok("consume orders -e --read-committed -o 2"))
		require.Less(s, time.Since(began), 3*time.Second)
		require.Equal(s, "plain\n", s.ok("consume orders -e --read-committed -g kitchen --remote"))
		require.Empty(s, s.ok("consume orders -e --read-committed -g kitchen --remote"))
		require.Equal(s, "01234", s.ok("consume orders -e -f %o"))

		require.NoError(s, c.Net().Latency(clients, broker1, 300*time.Millisecond, 0).Err())
		require.Equal(s, "plain\n", s.ok("consume orders -e --read-committed --timeout 15s"))
	})
}

func TestConsume_EndsIfTheRecordsAreDeletedMeanwhile(t *testing.T) {
	inVirtualShell(t, func(s terminal, c *brokertest.C) {
		s.ok("produce orders a b --remote")
		admin := kadm.NewClient(franz.Client(s.T, c))
		deleted := make(chan error)
		time.AfterFunc(time.Second, func() { // while the group waits for more members
			var all kadm.Offsets
			all.AddOffset("orders", 0, 2, -1)
			_, err := admin.DeleteRecords(context.Background(), all)
			deleted <- err
		})
		out, err := s.run("consume orders -e -g kitchen --remote", "")
		require.NoError(s, <-deleted)
		require.NoError(s, err)
		require.Empty(s, out)
	}, brokersim.BrokerConfig("group.initial.rebalance.delay.ms=3000"))
}
