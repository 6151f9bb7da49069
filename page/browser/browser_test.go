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
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// browser is shared by all tests, because starting one takes seconds.
var browser context.Context

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		options := append(chromedp.DefaultExecAllocatorOptions[:],
			chromedp.ExecPath(path), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
			chromedp.Flag("no-sandbox", os.Geteuid() == 0)) // it does not start as root otherwise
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
	t   *testing.T
	ctx context.Context

	mu       sync.Mutex
	requests []string // the URLs that the tab has requested
}

// open opens a page in a new tab. An uncaught exception in a script fails the test.
func open(t *testing.T, address string, width, height int64) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, time.Minute)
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
	p.do(chromedp.EmulateViewport(width, height), chromedp.Navigate(address))
	return p
}

// file opens a page from disk.
func file(t *testing.T, name string) *tab {
	t.Helper()
	return open(t, (&url.URL{Scheme: "file", Path: name}).String(), 1920, 1080)
}

func (p *tab) do(actions ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	require.NoError(p.t, chromedp.Do(p.ctx, actions...))
}

func (p *tab) press(keys ...string) {
	p.t.Helper()
	for _, key := range keys {
		p.do(chromedp.KeyEvent(key))
	}
}

// text returns the visible text of the first element that matches a selector.
func (p *tab) text(selector string) string {
	p.t.Helper()
	text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](fmt.Sprintf("document.querySelector(%q).innerText", selector)))
	require.NoError(p.t, err)
	return text
}

// waitForText waits until the element that matches a selector contains the given words.
func (p *tab) waitForText(selector, words string) {
	p.t.Helper()
	there := fmt.Sprintf("document.querySelector(%q)?.innerText.includes(%q)", selector, words)
	_, err := chromedp.Run(p.ctx, chromedp.Poll[bool](there))
	require.NoError(p.t, err, "%s does not say %q but %q", selector, words, p.text(selector))
}

// screenshot saves an image of the tab in the test's artifact directory.
func (p *tab) screenshot(name string) {
	p.t.Helper()
	image, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	require.NoError(p.t, err)
	require.NoError(p.t, os.WriteFile(filepath.Join(p.t.ArtifactDir(), name+".png"), image, 0o644))
}
