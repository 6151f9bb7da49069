'use strict'

/**
 * The viewer's main script: it shows one run at a time, and handles the controls.
 * @type {{title: string, at?: number, runs: {start: State, lines: Line[]}[], live?: {token: string, stories?: {name: string, shows: string}[]}}}
 */
const recording = JSON.parse($('#recording').textContent)

const runs = recording.runs.map(({start, lines}) => new Run(start, lines ?? []))
let run = runs.at(-1), predicting = false, asking = false, playing, follows = Boolean(recording.live), chosen, zoom = 1, zero = 0
const pinned = new Set()
const story = new Story($('#story'), i => go(i))

function draw() {
  const {state, step} = run
  drawStep(step)
  drawQuorum(state)
  const all = partitions.of(state)
  const names = all.length <= maxLanes ? all : all.filter(name => name === step?.part || pinned.has(name)).slice(0, maxLanes)
  const brokers = Object.keys(state.brokers)
  syncChildren($('#brokers'), brokers, broker => {
    const column = new Column(broker)
    column.element.column = column
    return column.element
  }).forEach((e, i) => {
    e.column.update(state, brokers[i], names, all, step)
    e.classList.toggle('chosen', brokers[i] === chosen)
    if (recording.live) updateControls(e.column.footer, 'broker-' + brokers[i], state.brokers[brokers[i]].process)
  })
  updateGroups($('#groups'), state)
  updateTransactions($('#transactions'), state, step)
  $('#held').hidden = $('#transactions').hidden
  story.update(run, predicting)
  drawTimeline($('#timeline'), run, predicting, go)
  const last = run.steps.length - 1
  $('#scrub').max = predicting ? run.at : last
  $('#scrub').value = run.at
  $('#back').disabled = run.at <= 0
  $('#forth').disabled = run.at >= last
  $('#cause').disabled = run.causeOf(run.at) < 0
  $('#newest').disabled = follows
}

function drawStep(step) {
  const box = $('#now')
  box.className = step?.kind === 'rule.broken' ? 'broken' : ''
  const root = run.steps[Math.min(...run.chain(run.at))]
  const caused = root && root !== step
  $('#now time').replaceChildren(step ? formatTime(step.ms - (caused ? root.ms : zero)) : '', caused ? element('small', {}, `after: ${root.say}`) : '')
  setText($('#now h2'), step ? sentence(step.say) : 'Nothing has happened yet')
  setText($('#now p'), step?.why ?? '')
  $('#answers').replaceChildren()
}

/** Capitalizes a line of narration, unless its first word is a name. */
const sentence = words => /^(broker|coordinator|topic|group|transaction|transactional|client|fault|all|the) /.test(words) ? words[0].toUpperCase() + words.slice(1) : words

function drawQuorum(state) {
  const nodes = Object.entries(state.nodes).map(([id, {process}]) => {
    const active = state.active === id
    const words = active ? `node ${id}: active, term ${state.term}` : `node ${id}` + (process === 'running' ? '' : ': ' + processWords(process))
    const look = 'node' + (active ? ' active' : process === 'running' ? '' : ' down')
    if (!recording.live) return element('span', {class: look}, words)
    const line = `${isUp({process}) ? 'kill' : 'start'} coordinator-${id}`
    return element('button', {class: look, title: line, onclick: () => command(line)}, words)
  })
  $('#quorum').replaceChildren(element('h2', {}, 'Coordinator'), ...nodes, state.active ? '' : element('b', {}, 'no active node'))
  const faults = Object.values(state.faults)
  $('#faults').hidden = faults.length === 0
  $('#faults').replaceChildren(element('h2', {}, 'Faults'), ...faults.map(fault => element('span', {class: 'node down'}, fault.what)),
    recording.live ? element('button', {title: 'heal', onclick: () => command('heal')}, 'Heal all') : '')
}

/** Shows a step. A live viewer follows new events only while it is at the newest step. */
function go(step) {
  asking = false
  run.go(step)
  follows = Boolean(recording.live) && run.at === run.steps.length - 1
  draw()
}

/** Moves one step forward. In predict mode it first asks the step's question, if there is one. */
function forth() {
  const next = run.steps[run.at + 1]
  if (!next || asking) return
  if (!predicting || !next.ask) return go(run.at + 1)
  stop()
  asking = true
  $('#now').className = 'asks'
  setText($('#now h2'), next.ask.text)
  setText($('#now p'), 'You can answer from the state that is shown.')
  $('#answers').replaceChildren(...next.ask.answers.map((answer, i) => element('button', {onclick: () => {
    go(run.at + 1)
    $('#now h2').prepend(i === next.ask.right ? 'Right: ' : `No, not “${answer}”: `)
  }}, answer)))
  $('#answers button').focus()
}

const toCause = () => { if (run.causeOf(run.at) >= 0) go(run.causeOf(run.at)) }

function predict() {
  predicting = !predicting
  $('#predict').setAttribute('aria-pressed', String(predicting))
  go(run.at)
}

const paces = {'-3': '0.001×', '-2': '0.01×', '-1': '0.1×', 0: '1×', 1: '10×'}

/** Starts or stops playback. The delay between steps is the recorded one at the chosen speed, limited to 350 ms to 3 s. */
function play() {
  if (playing) return stop()
  const next = () => {
    const step = run.steps[run.at], after = run.steps[run.at + 1]
    if (!after) return stop()
    const wait = (after.ms - step.ms) / 10 ** Number($('#speed').value)
    playing = setTimeout(() => { forth(); if (playing) next() }, Math.max(350, Math.min(3000, wait)))
  }
  if (run.at >= run.steps.length - 1) go(0)
  next()
  $('#play').setAttribute('aria-pressed', String(Boolean(playing)))
}

function stop() {
  clearTimeout(playing)
  playing = undefined
  $('#play').setAttribute('aria-pressed', 'false')
}

function resize(by) {
  zoom = Math.min(2, Math.max(.6, zoom + by))
  document.documentElement.style.setProperty('--zoom', zoom)
  draw()
}

function showPace() { setText($('#pace'), paces[$('#speed').value]) }

const keys = {
  ArrowLeft: () => go(run.at - 1), ArrowRight: forth, PageUp: () => go(run.at - 1), PageDown: forth, // presentation remotes send PageUp and PageDown
  ' ': play, '.': play, c: toCause, p: predict, Home: () => go(0), End: () => { if (!predicting) go(Infinity) },
  '+': () => resize(.1), '-': () => resize(-.1), '?': () => $('#keys').showModal(),
}

addEventListener('keydown', event => {
  const own = event.target.matches?.('button, select, input, summary') && [' ', 'Enter', 'Home', 'End'].includes(event.key)
  const slides = event.target.matches?.('input[type=range], select') && event.key.startsWith('Arrow')
  if (event.ctrlKey || event.metaKey || event.altKey || own || slides || $('dialog[open]')) return
  const act = keys[event.key.length === 1 ? event.key.toLowerCase() : event.key]
  if (act) { act(); event.preventDefault() }
})
addEventListener('resize', draw)
addEventListener('pin', ({detail}) => { if (!pinned.delete(detail)) pinned.add(detail); draw() })

$('#back').onclick = () => go(run.at - 1)
$('#forth').onclick = forth
$('#cause').onclick = toCause
$('#play').onclick = play
$('#predict').onclick = predict
$('#help').onclick = () => $('#keys').showModal()
$('#scrub').oninput = () => go(Number($('#scrub').value))
$('#speed').oninput = showPace

setText($('#title'), recording.title)
document.title = `${recording.title}: brokersim`
if (runs.length > 1) {
  const choice = $('#runs select')
  $('#runs').hidden = false
  choice.append(...runs.map((_, i) => element('option', {value: i}, `${i + 1} of ${runs.length}`)))
  choice.value = runs.length - 1
  choice.onchange = () => { run = runs[choice.value]; go(Math.max(0, run.at)) }
}
showPace()
const opening = run.byNumber.get(recording.at) ?? run.steps.length - 1
zero = recording.live ? 0 : run.steps[Math.min(...run.chain(opening))]?.ms ?? 0 // the time of the opening step's root cause
go(opening)
if (recording.live) goLive()
