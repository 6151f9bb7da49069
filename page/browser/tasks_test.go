package browser

import (
	"errors"
	"io"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/examples/failover/failover"
	"github.com/brokersim/brokersim/page"
)

// failoverPage runs the failover example, saves its page, and returns the file name.
func failoverPage(t *testing.T) string {
	t.Helper()
	recorder := page.New("The leader dies")
	_, err := failover.Run(t.Context(), io.Discard, recorder.Option())
	require.NoError(t, err)
	name := filepath.Join(t.TempDir(), "page.html")
	require.NoError(t, recorder.Save(name))
	return name
}

// These are the tasks that a new user must be able to do without instructions.
func TestANewUserCanExploreAFailover(t *testing.T) {
	saved := failoverPage(t)

	t.Run("who leads, and why", func(t *testing.T) { // without a click
		p := file(t, saved)
		require.Regexp(t, `broker \d leads, epoch 1`, p.text("#now h2"))
		require.Contains(t, p.text("#now p"), "in sync")
		require.Contains(t, p.text("#now time"), "is killed")
		require.Contains(t, p.text(".broker.down"), "killed")
		require.Contains(t, p.text(".lane.lit"), "leads")
		p.screenshot("elected")
		require.Len(t, p.requests, 1, "the page itself and nothing else")
	})

	t.Run("what will happen next", func(t *testing.T) {
		p := file(t, saved)
		for !strings.Contains(p.text("#now h2"), "fenced") {
			p.press(kb.ArrowLeft)
		}
		p.press("p")
		require.NotContains(t, p.text("#story"), "leads, epoch 1", "the future is hidden")
		p.press(kb.ArrowRight)
		require.Regexp(t, `^Broker \d is gone. Who will lead orders-\d\?$`, p.text("#now h2"))
		p.screenshot("asked")
		p.press(kb.Tab, kb.Tab, kb.Enter) // "Nobody" is the last answer
		require.Regexp(t, `^(No, not “Nobody”|Right): orders-\d: broker \d leads`, p.text("#now h2"))
		require.Contains(t, p.text("#now p"), "every record")
	})

	t.Run("from the symptom to the root", func(t *testing.T) {
		p := file(t, saved)
		p.press(kb.End)
		for !strings.Contains(p.text("#now h2"), "epoch 1 begins") {
			p.press(kb.ArrowLeft)
		}
		before := ""
		for now := p.text("#now h2"); now != before; now = p.text("#now h2") {
			before = now
			p.press("c")
		}
		require.Regexp(t, `^Broker \d is killed$`, before)
	})
}

// The saved page of a failed test opens at the violated invariant.
func TestAFailedTestsPageOpensAtTheFailure(t *testing.T) {
	recorder := page.New("TestOrdersOutliveTheirLeader")
	_, err := failover.Run(t.Context(), io.Discard, recorder.Option())
	require.NoError(t, err)
	recorder.Fail(math.MaxUint64, errors.New("orders-0: offset 127 was acknowledged and is gone"))
	name := filepath.Join(t.TempDir(), "page.html")
	require.NoError(t, recorder.Save(name))
	p := file(t, name)
	require.Equal(t, "orders-0: offset 127 was acknowledged and is gone", p.text("#now h2"))
	require.Contains(t, p.text(".lane.lit"), "orders-0")
	p.screenshot("failed")
	p.press(kb.ArrowLeft)
	require.NotContains(t, p.text("#now h2"), "is gone")
}
