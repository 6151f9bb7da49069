'use strict'

const $ = selector => document.querySelector(selector)

/** Creates an HTML element. String children become text nodes, so user-supplied text is never parsed as markup. */
function element(tag, attributes = {}, ...children) {
  const e = document.createElement(tag)
  set(e, attributes)
  e.append(...children)
  return e
}

/** Creates an SVG element in the same way. */
function shape(tag, attributes = {}, ...children) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', tag)
  set(e, attributes)
  e.append(...children)
  return e
}

function set(e, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'onclick') e.addEventListener('click', value)
    else if (name === 'style') e.style.cssText = value // allowed by the page's policy, unlike a style attribute
    else if (value !== false) e.setAttribute(name, value)
  }
}

/** Sets an element's text only if it differs, to avoid needless layout and screen reader announcements. */
function setText(e, text) {
  if (e.textContent !== text) e.textContent = text
}

/** Updates parent to have one child for each key, in this order. It reuses existing children and calls make for new keys. */
function syncChildren(parent, keys, make) {
  parent.made ??= new Map()
  for (const [key, child] of parent.made) {
    if (!keys.includes(key)) { child.remove(); parent.made.delete(key) }
  }
  return keys.map((key, i) => {
    let child = parent.made.get(key)
    if (!child) parent.made.set(key, child = make(key))
    if (parent.children[i] !== child) parent.insertBefore(child, parent.children[i] ?? null)
    return child
  })
}

/** Formats a count with its noun: "1 member", "2 members". */
const plural = (n, noun) => `${n} ${noun}${n === 1 ? '' : 's'}`

/** Formats a time in ms, s or min, depending on its size. */
function formatTime(ms) {
  const amount = Math.abs(ms), sign = ms < -.05 ? '−' : ''
  if (amount < 10_000) return `${sign}${amount.toFixed(amount < 1000 ? 1 : 0)} ms`
  return amount < 600_000 ? `${sign}${(amount / 1000).toFixed(1)} s` : `${sign}${(amount / 60_000).toFixed(1)} min`
}
