package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// Among many ids and after many commits, the viewer shows the one open transaction that blocks consumers.
func TestAnOpenTransactionStandsOut(t *testing.T) {
	c, s, _ := serve(t, brokersim.Topic("priced", 1, 3))
	producer := func(id string) *kgo.Client {
		cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.TransactionalID(id), kgo.DefaultProduceTopic("priced"), kgo.ProducerLinger(0))
		require.NoError(t, err)
		t.Cleanup(cl.Close)
		return cl
	}
	write := func(cl *kgo.Client) int64 {
		require.NoError(t, cl.BeginTransaction())
		r, err := cl.ProduceSync(t.Context(), kgo.StringRecord("a price")).First()
		require.NoError(t, err)
		return r.Offset
	}
	p := open(t, s.URL(), 1920, 1080)
	for i := range 10 {
		cl := producer(fmt.Sprint("pricer-", i))
		for range 20 {
			write(cl)
			require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
		}
	}
	const id = "slow <b>one"
	slow := producer(id)
	p.waitForText("#brokers", fmt.Sprintf("last stable %d,", write(slow)))
	p.waitForText("#transactions", fmt.Sprintf("%s: open, at broker %d", id, c.TransactionBroker(id).ID()))
	p.waitForText("#transactions", "and 7 more, 0 of them unfinished")
	p.screenshot("open")
	wrong, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](illegible+"(16)"))
	require.NoError(t, err)
	require.Empty(t, wrong)

	require.NoError(t, slow.EndTransaction(t.Context(), kgo.TryAbort))
	p.waitForText("#transactions", id+": aborted")
	p.waitForText("#story", "more transactions are committed")
	_, err = chromedp.Run(p.ctx, chromedp.Poll[bool]("!document.querySelector('#brokers').innerText.includes('last stable')"))
	require.NoError(t, err)
}
