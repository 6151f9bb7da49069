package browser

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page"
	"github.com/brokersim/brokersim/page/live"
)

// serve starts a cluster and its viewer. acted receives every shell command that the viewer sends.
func serve(t testing.TB, opts ...brokersim.Option) (c *brokersim.Cluster, s *live.Server, acted chan string) {
	t.Helper()
	recorder, acted := page.New("live"), make(chan string, 100)
	c, err := brokersim.New(t.Context(), append(opts, recorder.Option(), brokersim.Topic("orders", 1, 3))...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	s, err = live.Serve(0, recorder, func(line string) error {
		acted <- line
		verb, node, _ := strings.Cut(line, " ")
		var id int32
		if _, err := fmt.Sscan(node, &id); err != nil || c.Broker(id) == nil {
			return fmt.Errorf("%s what?", verb)
		}
		if verb == "kill" {
			return c.Broker(id).Kill()
		}
		return c.Broker(id).Start()
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return c, s, acted
}

// Using only the keyboard, a user kills the leader, sees that producers continue, restarts it, and saves the page.
func TestKeyboardControlsALiveCluster(t *testing.T) {
	c, s, acted := serve(t)
	p := open(t, s.URL(), screens[0])
	p.waitFor("#status", "live")
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(20*time.Millisecond))
	require.NoError(t, err)
	defer client.Close()
	produce := func() { require.NoError(t, client.ProduceSync(ctx, kgo.StringRecord("an order")).FirstErr()) }
	produce()
	p.waitFor("#producers", "kgo .* 1 appended 1 acks sent") // an outside client appears

	leader := c.Leader("orders", 0)
	p.press(fmt.Sprint(leader.ID()))
	require.Equal(t, fmt.Sprint(leader.ID()), p.text("#choose [aria-pressed=true]"))
	p.press("k")
	p.waitFor("#typed", fmt.Sprint("kill ", leader.ID()))
	require.Equal(t, fmt.Sprint("kill ", leader.ID()), <-acted)
	p.waitFor("#quorum", "epoch 1")
	produce()
	p.waitFor("#producers", "2 acks sent")
	p.waitFor("#say", `^Broker \d now leads orders-0`)
	p.screenshot("killed")
	require.True(t, evaluate[bool](p, `run.steps.some(i => run.lines[i].step === 'The high watermark is 2, and the ack is sent')`))
	p.press("k")
	require.Equal(t, fmt.Sprint("start ", leader.ID()), <-acted)
	p.waitFor("#events", "ISR grows to")
	require.NoError(t, c.Wait(ctx, brokersim.All(brokersim.FullISR(), highWatermarksAt(2))))

	resp, err := http.Get(s.URL() + "saved.html")
	require.NoError(t, err)
	defer resp.Body.Close()
	name := filepath.Join(t.TempDir(), "saved.html")
	f, err := os.Create(name)
	require.NoError(t, err)
	_, err = f.ReadFrom(resp.Body)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	saved := file(t, name, screens[0])
	saved.press(kb.End)
	p.press("n")
	for _, part := range []string{"#quorum", "#brokers"} {
		p.waitFor(part, "^"+regexp.QuoteMeta(saved.text(part))+"$")
	}
}

// highWatermarksAt holds when every replica of orders-0 knows that high watermark.
func highWatermarksAt(offset int64) brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		p, _ := s.Partition("orders", 0)
		return !slices.ContainsFunc(p.Replicas, func(r brokersim.ReplicaState) bool { return r.HW != offset }), "the followers' high watermarks"
	}
}

// Group names and client ids are shown as text, even if they look like HTML.
func TestUsersTextStaysText(t *testing.T) {
	c, s, _ := serve(t)
	evil := `<img src=x onerror=alert(1)></script><script>alert(2)</script>`
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumerGroup(evil), kgo.ClientID(evil), kgo.ConsumeTopics("orders"))
	require.NoError(t, err)
	defer client.Close()
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	go client.PollFetches(ctx)
	require.NoError(t, c.Wait(ctx, brokersim.GroupStable(evil, 1)))
	p := open(t, s.URL(), screens[1])
	p.waitFor("#events", regexp.QuoteMeta(evil))
	require.Equal(t, "Group "+evil, evaluate[string](p, "document.querySelector('#groups title').textContent"))
	require.Zero(t, evaluate[int](p, "document.images.length"))
	p.screenshot("text")
	for _, address := range p.requested() {
		require.True(t, strings.HasPrefix(address, s.URL()), address)
	}
}

// A page from another site cannot send commands, whether by fetch, form or image.
func TestAnotherSiteCannotAct(t *testing.T) {
	c, s, acted := serve(t)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<p id="done"></p><form action="%[1]sdo" method="post" target="frame"><input name="kill 1"></form><iframe name="frame"></iframe>
<img src="%[1]sdo"><script>
fetch('%[1]sdo', {method: 'POST', mode: 'no-cors', body: 'kill 1'}).catch(() => {})
  .then(() => fetch('%[1]sdo', {method: 'POST', body: 'kill 1', headers: {'Brokersim-Token': 'x'}})).catch(() => {})
  .then(() => { document.forms[0].submit(); document.getElementById('done').textContent = 'tried' })
</script>`, s.URL())
	}))
	defer other.Close()
	p := open(t, other.URL, screens[0])
	p.waitFor("#done", "tried")
	require.Empty(t, acted)
	require.Equal(t, brokersim.Running, c.Broker(1).Process())
}

// The browser shows an event soon after it has happened.
func TestWhatHappensIsSeenAtOnce(t *testing.T) {
	c, s, _ := serve(t)
	p := open(t, s.URL(), screens[1])
	p.waitFor("#status", "live")
	began := time.Now()
	require.NoError(t, c.Broker(2).Kill())
	p.waitFor("#events", "Broker 2 is killed")
	t.Logf("seen after %v", time.Since(began))
	require.Less(t, time.Since(began), 5*time.Second) // 100 ms, on a machine that has nothing else to do
}
