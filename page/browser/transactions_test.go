package browser

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
)

// Among many ids and after many commits, the viewer shows the one open transaction that blocks consumers.
func TestAnOpenTransactionStandsOut(t *testing.T) {
	c, s, _ := serve(t, brokersim.Topic("priced", 1, 3))
	producer := func(id string) *kgo.Client {
		cl, err := kgo.NewClient(franz.Reach(c, kgo.TransactionalID(id), kgo.DefaultProduceTopic("priced"), kgo.ProducerLinger(0))...)
		require.NoError(t, err)
		t.Cleanup(cl.Close)
		return cl
	}
	write := func(cl *kgo.Client) int64 {
		require.NoError(t, cl.BeginTransaction())
		r, err := cl.ProduceSync(t.Context(), kgo.KeyStringRecord("tea", "a price")).First()
		require.NoError(t, err)
		return r.Offset
	}
	p := open(t, s.URL(), screens[1])
	for i := range 10 {
		cl := producer(fmt.Sprint("pricer-", i))
		for range 20 {
			write(cl)
			require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
		}
	}
	const id = "slow <b>one"
	slow := producer(id)
	p.waitFor("#brokers", fmt.Sprintf(`last stable %d\b`, write(slow)))
	p.waitFor("#transactions", fmt.Sprintf("%s open, at broker %d", id, c.TransactionCoordinator(id).ID()))
	p.waitFor("#transactions", "9 more, 0 unfinished")
	p.requireLegible(screens[1], "open")

	require.NoError(t, slow.EndTransaction(t.Context(), kgo.TryAbort))
	p.waitFor("#transactions", id+" aborted")
	p.waitFor("#brokers", "^(?!.*last stable).* abort ")
	p.waitFor("#brokers .aborted", `^\d+ tea$`)
	p.press("l")
	require.Contains(t, p.text("#lines"), "more transactions are committed")
}
