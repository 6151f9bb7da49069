package browser

import (
	_ "embed"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

//go:embed legible.js
var illegible string

// A screen is a size of the window, and the smallest font that can be read on it from the back of a room.
type screen struct {
	name          string
	width, height int64
	least         int
}

var screens = []screen{{"small", 1280, 720, 12}, {"large", 1920, 1080, 18}}

func onEachScreen(t *testing.T, test func(*testing.T, screen)) {
	for _, s := range screens {
		t.Run(s.name, func(t *testing.T) { test(t, s) })
	}
}

// requireLegible checks what the tab shows in both themes, and saves a screenshot.
func (t *tab) requireLegible(s screen, name string) {
	t.t.Helper()
	for _, theme := range []string{"dark", "light"} {
		require.Empty(t.t, evaluate[[]string](t, fmt.Sprintf("document.documentElement.style.colorScheme = %q;\n%s;illegible(%d)", theme, illegible, s.least)), theme)
	}
	t.screenshot(name)
}

func TestEveryStepOfAFailoverCanBeRead(t *testing.T) {
	p := file(t, demoPage(t, "failover"), screens[0])
	require.Empty(t, evaluate[[]string](p, illegible+";run.steps.flatMap(i => { go(i); return illegible(12) })"))
}
