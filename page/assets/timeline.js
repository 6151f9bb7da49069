'use strict'

/**
 * Draws the steps around the current one, a row for each node, with arcs from cause to effect. Gaps are scaled
 * logarithmically, so that half a millisecond of failover is as readable as half a second of waiting.
 * @param {Run} run
 */
function drawTimeline(svg, run, hideFuture, choose) {
  const width = svg.clientWidth, height = svg.clientHeight, left = width * .09, around = Math.floor(width / 110)
  const rows = ['', ...Object.keys(run.state.brokers).map(id => 'broker-' + id)]
  const from = Math.max(0, Math.min(run.at - around, run.steps.length - 2 * around)), to = Math.min(run.steps.length, from + 2 * around)
  const chain = run.chain(run.at), places = new Map()
  let x = 0, before
  for (let i = from; i < to; i++) {
    const step = run.steps[i]
    x += before ? 46 + Math.log2(1 + Math.max(0, step.ms - before.ms)) * 14 : 20
    places.set(i, x)
    before = step
  }
  const px = i => left + places.get(i) / (x + 30) * (width - left)
  const row = step => Math.max(0, rows.indexOf(step.on ?? ''))
  const py = step => height * (.08 + row(step) * .74 / Math.max(1, rows.length - 1))
  const drawn = [], steps = [...places.keys()].filter(i => !hideFuture || i <= run.at)
  rows.forEach((name, i) => {
    const y = height * (.08 + i * .74 / Math.max(1, rows.length - 1))
    drawn.push(shape('line', {x1: left, x2: width, y1: y, y2: y}), shape('text', {x: 0, y: y + 5}, name.replace('-', ' ') || 'coordinator'))
  })
  let edge = 0
  for (const i of steps) {
    if (px(i) < edge) continue
    edge = px(i) + 78
    drawn.push(shape('text', {x: Math.min(px(i), width - 34), y: height - 2, 'text-anchor': 'middle'}, formatTime(run.steps[i].ms - zero)))
  }
  if (places.has(run.at)) drawn.push(shape('line', {class: 'cursor', x1: px(run.at), x2: px(run.at), y1: 0, y2: height * .85}))
  for (const i of chain) {
    const cause = run.causeOf(i)
    if (!places.has(i) || !places.has(cause)) continue
    const [a, b, ya, yb] = [px(cause), px(i), py(run.steps[cause]), py(run.steps[i])], middle = (a + b) / 2
    drawn.push(shape('path', {d: `M${a} ${ya}C${middle} ${ya} ${middle} ${yb} ${b} ${yb}`}))
  }
  for (const i of steps) {
    const step = run.steps[i], state = i === run.at ? 'here' : i < run.at ? 'past' : ''
    drawn.push(shape('circle', {cx: px(i), cy: py(step), r: i === run.at ? 9 : 6, class: state, onclick: () => choose(i)}, shape('title', {}, step.say)))
  }
  svg.setAttribute('viewBox', `0 0 ${width} ${height}`)
  svg.replaceChildren(...drawn)
}
