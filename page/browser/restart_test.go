package browser

import (
	"context"
	"net/url"
	"strconv"
	"testing"

	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page"
	"github.com/brokersim/brokersim/page/live"
)

// The second cluster has more lines than the tab has seen of the first, so their number does not tell
// the two apart.
func TestAnOpenTabShowsTheNextClusterOnItsPort(t *testing.T) {
	_, first, _ := serve(t)
	p := open(t, first.URL(), screens[0])
	p.waitFor("#status", "live")
	address, err := url.Parse(first.URL())
	require.NoError(t, err)
	port, err := strconv.Atoi(address.Port())
	require.NoError(t, err)

	recorder := page.New("the next cluster")
	c, err := brokersim.New(t.Context(), recorder.Option(), brokersim.Brokers(5), brokersim.Topic("bills", 20, 3))
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, first.Close())
	p.waitFor("#status", "no connection")
	loaded, reloaded := context.WithCancel(p.ctx)
	defer reloaded()
	require.NoError(t, chromedp.Listen(p.ctx, func(e any) {
		if _, ok := e.(*cdppage.EventLoadEventFired); ok {
			reloaded()
		}
	}))
	next, err := live.Serve(port, recorder, nil)
	require.NoError(t, err)
	defer next.Close()
	<-loaded.Done() // waitFor fails if the tab reloads meanwhile
	p.waitFor("#about", "Topic bills")
	p.waitFor("#status", "live")
}
