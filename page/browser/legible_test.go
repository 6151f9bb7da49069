package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// illegible is a script that lists text that is hard to read: too small to read from the back of a room, with a
// contrast ratio below 4.5 to 1, or outside the window.
const illegible = `(least => {
  const luminance = ([r, g, b]) => [r, g, b].map(c => c / 255).map(c => c <= .03928 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4)
    .reduce((sum, c, i) => sum + c * [.2126, .7152, .0722][i], 0)
  const colour = text => text.match(/[\d.]+/g).map(Number)
  const ground = e => { for (; e; e = e.parentElement) { const c = colour(getComputedStyle(e).backgroundColor); if (c[3] !== 0) return c } return [255, 255, 255] }
  const wrong = []
  for (const e of document.querySelectorAll('body *')) {
    const text = [...e.childNodes].filter(n => n.nodeType === 3).map(n => n.data.trim()).join('')
    const {width, height, right, bottom} = e.getBoundingClientRect(), style = getComputedStyle(e)
    if (!text || !width || !height || style.visibility === 'hidden' || e.closest('script, style, title, dialog')) continue
    if (parseFloat(style.fontSize) < least) wrong.push(text + ': ' + style.fontSize)
    const [a, b] = [luminance(colour(e instanceof SVGElement ? style.fill : style.color)), luminance(ground(e))]
    const contrast = (Math.max(a, b) + .05) / (Math.min(a, b) + .05)
    if (contrast < 4.5 && !e.disabled) wrong.push(text + ': contrast ' + contrast.toFixed(1))
    if (!e.closest('#story, #groups') && (right > innerWidth + 1 || bottom > innerHeight + 1)) wrong.push(text + ': outside')
  }
  return wrong
})`

func TestEverythingCanBeRead(t *testing.T) {
	saved := failoverPage(t)
	for _, size := range []struct {
		name          string
		width, height int64
		least         string
	}{{"large", 1920, 1080, "16"}, {"small", 1280, 720, "10.5"}} {
		t.Run(size.name, func(t *testing.T) {
			p := open(t, "file://"+saved, size.width, size.height)
			wrong, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](illegible+"("+size.least+")"))
			require.NoError(t, err)
			require.Empty(t, wrong)
			p.screenshot(size.name)
		})
	}
}
