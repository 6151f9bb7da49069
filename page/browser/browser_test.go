// Package browser tests the viewer in a real browser. It is a separate module, so that users of
// brokersim do not depend on a browser or its driver.
package browser

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// browser is shared by all tests, because starting one takes seconds.
var browser context.Context

// scratch is a directory for the files that several tests share.
var scratch string

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	var err error
	if scratch, err = os.MkdirTemp("", "brokersim-browser-"); err != nil {
		fmt.Println(err)
		return 1
	}
	defer os.RemoveAll(scratch)
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		options := append(chromedp.DefaultExecAllocatorOptions[:],
			chromedp.ExecPath(path), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
			chromedp.Flag("force-prefers-reduced-motion", true), // so that a test sees each step in its final state
			chromedp.Flag("no-sandbox", os.Geteuid() == 0))      // it does not start as root otherwise
		allocator, end := chromedp.NewExecAllocator(context.Background(), options...)
		defer end()
		ctx, stop := chromedp.NewContext(allocator)
		defer stop()
		if err := chromedp.Do(ctx); err != nil {
			fmt.Printf("%s does not start: %v\n", path, err)
			return 1
		}
		browser = ctx
		return m.Run()
	}
	fmt.Println("These tests need a browser, and there is none on the PATH. Install chromium.")
	return 1
}

// A tab is a browser tab that a test inspects and controls.
type tab struct {
	t   testing.TB
	ctx context.Context

	mu       sync.Mutex
	requests []string // the URLs that the tab has requested
}

// open opens a page in a new tab. An uncaught exception in a script fails the test.
func open(t testing.TB, address string, s screen) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, 3*time.Minute)
	t.Cleanup(cancel)
	p := &tab{t: t, ctx: ctx}
	require.NoError(t, chromedp.Listen(ctx, func(e any) {
		switch e := e.(type) {
		case *runtime.EventExceptionThrown:
			t.Errorf("a script failed: %+v", e.ExceptionDetails.Exception)
		case *network.EventRequestWillBeSent:
			p.mu.Lock()
			defer p.mu.Unlock()
			p.requests = append(p.requests, e.Request.URL)
		}
	}))
	p.do(chromedp.EmulateViewport(s.width, s.height), chromedp.Navigate(address))
	evaluate[bool](p, "typeof advanceReplay === 'function' && Boolean(connection) && Boolean(speed = 50)") // so that a test need not wait for a replay
	return p
}

// file opens a page from disk.
func file(t *testing.T, name string, s screen) *tab {
	t.Helper()
	return open(t, (&url.URL{Scheme: "file", Path: name}).String(), s)
}

func (t *tab) do(actions ...chromedp.Action[chromedp.Void]) {
	t.t.Helper()
	require.NoError(t.t, chromedp.Do(t.ctx, actions...))
}

func (t *tab) press(keys ...string) {
	t.t.Helper()
	for _, key := range keys {
		t.do(chromedp.KeyEvent(key))
	}
}

// requested returns the URLs that the tab has requested.
func (t *tab) requested() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.requests)
}

// click clicks the middle of the first element that matches a selector, with the mouse.
func (t *tab) click(selector string) {
	t.t.Helper()
	at := evaluate[[]float64](t, fmt.Sprintf("(r => [r.x + r.width / 2, r.y + r.height / 2])(document.querySelector(%q).getBoundingClientRect())", selector))
	t.do(chromedp.MouseClickXY(at[0], at[1]))
}

// choose selects the entry of the menu that has this text.
func (t *tab) choose(text string) {
	t.t.Helper()
	require.True(t.t, evaluate[bool](t, fmt.Sprintf(`(menu => {
		menu.value = [...menu.options].find(o => o.text === %q).value
		return menu.dispatchEvent(new Event('change'))
	})(document.getElementById('scene'))`, text)))
}

// download returns the name of the file that start makes the tab download.
func (t *tab) download(start func()) string {
	t.t.Helper()
	dir := t.t.TempDir()
	_, err := chromedp.Call(t.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
	require.NoError(t.t, err)
	start()
	name := filepath.Join(dir, "brokersim.html") // the browser renames the file when it is complete
	require.Eventually(t.t, func() bool { info, err := os.Stat(name); return err == nil && info.Size() > 0 }, time.Minute, 20*time.Millisecond)
	return name
}

func evaluate[T any](p *tab, script string) T {
	p.t.Helper()
	result, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](script))
	require.NoError(p.t, err)
	return result
}

// textScript is a script for the visible text of the first element that matches a selector, with one space between its
// pieces. Unlike innerText, it works for SVG.
func textScript(selector string) string {
	return fmt.Sprintf(`(function pieces(e) {
		return !e || e.hidden || e.matches?.('title, .token') ? [] : e.data ?? [...e.childNodes].flatMap(pieces)
	})(document.querySelector(%q)).join(' ').replace(/\s+/g, ' ').trim()`, selector)
}

func (t *tab) text(selector string) string {
	t.t.Helper()
	return evaluate[string](t, textScript(selector))
}

// waitFor waits until the text of the element that matches a selector matches a regular expression.
func (t *tab) waitFor(selector, pattern string) {
	t.t.Helper()
	if err := t.poll(fmt.Sprintf("new RegExp(%q).test(%s)", pattern, textScript(selector))); err != nil {
		require.NoError(t.t, err, "%s does not match %q: %q", selector, pattern, t.text(selector))
	}
}

// poll waits until a script returns true.
func (t *tab) poll(script string) error {
	_, err := chromedp.Run(t.ctx, chromedp.Poll[bool](script, chromedp.WithPollingInterval(10*time.Millisecond), chromedp.WithPollingTimeout(time.Minute)))
	return err
}

// screenshot saves an image of the tab in the test's artifact directory.
func (t *tab) screenshot(name string) {
	t.t.Helper()
	image, err := chromedp.Run(t.ctx, chromedp.CaptureScreenshot())
	require.NoError(t.t, err)
	require.NoError(t.t, os.WriteFile(filepath.Join(t.t.ArtifactDir(), name+".png"), image, 0o644))
}
