'use strict'

/**
 * @typedef {Node | string | number | false | null | undefined} Leaf
 * @typedef {Leaf | readonly unknown[]} Child  a leaf, or nested arrays of them; what is false, null, undefined or empty is left out
 * @typedef {Record<string, string | number | boolean | undefined | ((event: MouseEvent) => void)>} Attributes
 */

/** Returns the element with an id, which page.html must have. @param {string} id */
const $ = id => /** @type {HTMLElement} */ (document.getElementById(id))

/**
 * Replaces an element's children. Strings become text nodes, so user-supplied text is never parsed as markup.
 * @param {Element} e  @param {Child[]} children
 */
function fill(e, ...children) {
  const leaves = /** @type {Leaf[]} */ (/** @type {unknown[]} */ (children).flat(20))
  e.replaceChildren(...leaves.filter(c => c || c === 0).map(c => c instanceof Node ? c : String(c)))
}

/**
 * @template {HTMLElement | SVGElement} E
 * @param {E} e  @param {Attributes} attributes  @param {Child[]} children
 */
function build(e, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') e.onclick = value
    else if (name === 'style') e.style.cssText = String(value) // allowed by the page's policy, unlike a style attribute
    else if (value !== false && value !== undefined) e.setAttribute(name, String(value))
  }
  if (children.length) fill(e, children)
  return e
}

/** Creates an HTML element. @param {string} tag  @param {Attributes} attributes  @param {Child[]} children */
const element = (tag, attributes = {}, ...children) => build(document.createElement(tag), attributes, children)

/** Creates an SVG element. @param {string} tag  @param {Attributes} attributes  @param {Child[]} children */
const shape = (tag, attributes = {}, ...children) =>
  build(/** @type {SVGElement} */ (document.createElementNS('http://www.w3.org/2000/svg', tag)), attributes, children)

/** @param {number} x  @param {number} y  @param {string} look  classes of page.css  @param {Child[]} text */
const label = (x, y, look, ...text) => shape('text', {x, y, class: look}, text)

/** @param {number} x  @param {number} y  @param {number} width  @param {number} height  @param {string} look */
const box = (x, y, width, height, look, rx = 10) => shape('rect', {x, y, width, height, rx, class: look})

/** @param {string} d  @param {string} look */
const stroke = (d, look) => shape('path', {d, class: look})

/** @param {string} look  @param {string | undefined} style  @param {Child[]} children */
const layer = (look, style, ...children) => shape('g', {class: look, style}, children)

const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'))
const fontFamily = getComputedStyle(document.body).fontFamily

/** The font sizes of the classes in page.css. @type {Record<string, number>} */
const fontSizes = {xl: 19, l: 16, n: 14, s: 12}

/** Returns the width of a text on the stage. @param {string} text  @param {string} look */
function widthOf(text, look) {
  const classes = look.split(' ')
  ruler.font = `${classes.includes('b') ? 700 : 400} ${classes.map(c => fontSizes[c]).find(Boolean) ?? 13}px ${fontFamily}`
  return ruler.measureText(text).width
}

/**
 * Returns a label that is at most so wide. It uses a smaller font if that helps, and then leaves out the middle of the
 * text, because names often differ only at their end.
 * @param {number} x  @param {number} y  @param {string} look  @param {string} text  @param {number} width
 */
function fitted(x, y, look, text, width) {
  const plain = look.split(' ').filter(c => !(c in fontSizes)).join(' '), size = look.split(' ').map(c => fontSizes[c]).find(Boolean) ?? 13
  const looks = [look, ...Object.keys(fontSizes).filter(c => fontSizes[c] < size).map(c => `${plain} ${c}`)]
  const fits = looks.find(l => widthOf(text, l) <= width)
  if (fits !== undefined) return label(x, y, fits, text)
  const letters = [...text], small = `${plain} s`
  let short = '…'
  for (let n = Math.min(letters.length - 1, Math.floor(width / 4)); n > 1; n--) {
    short = letters.slice(0, n >> 1).join('') + '…' + letters.slice(-Math.ceil(n / 2)).join('')
    if (widthOf(short, small) <= width) break
  }
  return label(x, y, small, short, shape('title', {}, text))
}

/** Formats a count with its noun: "1 member", "2 members". @param {number} n  @param {string} noun */
const plural = (n, noun) => `${n} ${noun}${n === 1 ? '' : 's'}`

/** Formats a count that may be unknown or large. @param {number | undefined} n */
const figure = n => n === undefined || n < 0 ? '–' : n < 100_000 ? String(n) : n < 1e7 ? `${Math.floor(n / 1000)}k` : `${Math.floor(n / 1e6)}M`

/** Formats the time since the cluster's start. @param {number} ms */
const formatTime = ms => ms < 100_000 ? `${(ms / 1000).toFixed(3)} s`
  : `${Math.floor(ms / 60_000)}:${(Math.floor(ms % 60_000) / 1000).toFixed(3).padStart(6, '0')}`

/** Formats a duration. @param {number} ms */
const formatDuration = ms => ms < 1000 ? `${Math.max(1, Math.round(ms))} ms` : `${Number((ms / 1000).toFixed(1))} s`

/** Compares names so that orders-2 comes before orders-10. */
const byName = new Intl.Collator('en', {numeric: true}).compare
