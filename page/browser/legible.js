'use strict'

/**
 * Lists the text that is hard to read: smaller than least pixels, with a contrast ratio below 4.5 to 1, outside the
 * window, cut off without an ellipsis, or on top of other text.
 * @param {number} least
 */
function illegible(least) {
  const pen = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d', {willReadFrequently: true}))
  /** @param {string} colour */
  const channels = colour => {
    pen.clearRect(0, 0, 1, 1)
    pen.fillStyle = colour
    pen.fillRect(0, 0, 1, 1)
    return [...pen.getImageData(0, 0, 1, 1).data]
  }
  /** @param {string} colour */
  const luminance = colour => channels(colour).slice(0, 3).map(c => c / 255).map(c => c <= .03928 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4)
    .reduce((sum, c, i) => sum + c * [.2126, .7152, .0722][i], 0)
  const shapes = [...document.querySelectorAll('#stage rect, #stage .box, #stage .band')].filter(e => !e.closest('.token'))
    .map(e => ({e, area: e.getBoundingClientRect(), fill: getComputedStyle(e).fill})).filter(({fill}) => /^(rgb|color)/.test(fill) && channels(fill)[3] > 0)
  /** @param {Element} e  @param {DOMRect} text */
  const ground = (e, text) => {
    const x = text.left + text.width / 2, y = text.top + text.height / 2
    const below = shapes.findLast(s => s.e.compareDocumentPosition(e) & Node.DOCUMENT_POSITION_FOLLOWING &&
      s.area.left <= x && x <= s.area.right && s.area.top <= y && y <= s.area.bottom)
    if (below && e instanceof SVGElement) return below.fill
    while (e.parentElement && channels(getComputedStyle(e).backgroundColor)[3] === 0) e = e.parentElement
    return getComputedStyle(e).backgroundColor
  }
  const pageHeight = narrowWindow.matches ? document.documentElement.scrollHeight : innerHeight // only a small window scrolls
  /** @type {string[]} */
  const wrong = []
  /** @type {{text: string, area: DOMRect}[]} */
  const onStage = []
  for (const e of document.querySelectorAll('body *')) {
    const text = [...e.childNodes].filter(n => n instanceof Text).map(n => n.data.trim()).join(''), area = e.getBoundingClientRect()
    if (!text || !area.width || !area.height || e.closest('script, style, title, dialog, .token')) continue
    const style = getComputedStyle(e), matrix = e instanceof SVGTextElement ? e.getScreenCTM() : null
    const size = parseFloat(style.fontSize) * (matrix ? Math.hypot(matrix.a, matrix.b) : 1)
    if (size < least - .01) wrong.push(`${text}: ${size}px`)
    const [a, b] = [luminance(matrix ? style.fill : style.color), luminance(ground(e, area))]
    const contrast = (Math.max(a, b) + .05) / (Math.min(a, b) + .05)
    if (contrast < 4.5 && !e.matches(':disabled')) wrong.push(`${text}: contrast ${contrast.toFixed(1)}`)
    const frame = e.parentElement?.closest(`#say, #why, footer > div, ${narrowWindow.matches ? '#chapters, #tour, ' : ''}header`)?.getBoundingClientRect()
    if (area.bottom > pageHeight + 1 || area.right > (frame?.right ?? innerWidth) + 1 || frame && area.bottom > frame.bottom + size / 3) {
      wrong.push(`${text}: cut off`)
    }
    if (!matrix || e.closest('.cut')) continue // the box of a rotated text is too large
    const slack = size / 4, other = onStage.find(o => o.area.left < area.right - 1 && area.left < o.area.right - 1 &&
      o.area.top < area.bottom - slack && area.top < o.area.bottom - slack)
    if (other) wrong.push(`${text}: overlaps ${other.text}`)
    onStage.push({text, area})
  }
  return wrong
}
