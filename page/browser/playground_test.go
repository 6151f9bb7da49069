//go:build playground

package browser

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// A cluster runs in the browser, from static files. Compiling it takes minutes without a warm cache, so only the
// nightly checks run this test.
func TestPlayground_FailsOver(t *testing.T) {
	dir := t.TempDir()
	build := exec.Command("go", "run", "./cmd/playground", dir)
	build.Dir = "../.."
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s", output)
	server := httptest.NewServer(http.StripPrefix("/class/", http.FileServer(http.Dir(dir))))
	defer server.Close()

	p := open(t, server.URL+"/class/", screens[0])
	p.waitFor("#bootstrap", "runs in this tab")
	old := p.leaderInFocus()
	p.press("w", "j")
	p.waitFor("#groups", `[1-9]\d* processed`)
	p.press(old, "k")
	p.waitFor("#quorum", "orders-0: leader [^n"+old+"], epoch 1")
	p.waitFor("#brokers", "Leader ISR .* epoch 1") // a record of the new epoch
	require.Contains(t, p.text("#score"), " 0 lost")
	p.requireLegible(screens[0], "failed-over")
	saved := file(t, p.download(func() { p.press("s") }), screens[0])
	require.Contains(t, saved.text("#say"), "becomes the leader")

	p.choose("failover")
	p.waitFor("#chapters", "Normal write")
	p.press(kb.End)
	require.Equal(t, "1000 acknowledged 1000 read 0 lost 0 duplicated", p.text("#score"))
	for _, address := range p.requested() {
		require.True(t, strings.HasPrefix(address, server.URL+"/class/"), address)
	}
}
