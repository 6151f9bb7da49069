package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// With ten thousand partitions, the viewer shows each as a small square, and draws logs only for the partition
// of the current step. It keeps updating when a broker that led a third of them dies.
func TestTenThousandPartitions(t *testing.T) {
	c, s, _ := serve(t, brokersim.Topic("many", 3000, 3))
	for i := range 2 {
		require.NoError(t, c.CreateTopic(fmt.Sprint("more-", i), 3500, 3))
	}
	p := open(t, s.URL(), 1920, 1080)
	p.waitForText("#live", "live")
	led := "+document.querySelector('canvas').title.match(/leads (\\d+)/)?.[1]"
	_, err := chromedp.Run(p.ctx, chromedp.Poll[bool](led+" > 3000"))
	require.NoError(t, err)
	began := time.Now()
	require.NoError(t, c.Broker(1).Kill())
	_, err = chromedp.Run(p.ctx, chromedp.Poll[bool](led+" === 0"))
	require.NoError(t, err)
	t.Logf("shown after %v", time.Since(began))
	p.screenshot("many")
	took, err := chromedp.Run(p.ctx, chromedp.Evaluate[float64]("(() => { const t = performance.now(); for (let i = 0; i < 10; i++) { go(run.at - 1); document.body.offsetWidth } return (performance.now() - t) / 10 })()"))
	require.NoError(t, err)
	t.Logf("a step takes %.0f ms", took)
}
