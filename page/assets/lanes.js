'use strict'

const maxCells = 60 // records are drawn individually if at most this many are in view
const maxLanes = 12

const byName = new Intl.Collator('en', {numeric: true}).compare

/** Caches the sorted names of all partitions, and sorts again only when the names change. */
const partitions = {
  keys: [], sorted: [],
  of(state) {
    const keys = Object.keys(state.parts)
    if (keys.length !== this.keys.length || keys.some((key, i) => key !== this.keys[i])) {
      this.keys = keys
      this.sorted = keys.toSorted(byName)
    }
    return this.sorted
  },
}

/** Returns the offset range in which a partition's logs are drawn. It includes every replica's log end and high watermark. */
function scaleOf(part) {
  const logs = Object.values(part.logs ?? {})
  const ends = logs.flatMap(log => [log.end ?? 0, log.hw ?? 0])
  const to = Math.max(1, ...ends), oldest = Math.min(to - 1, ...logs.map(log => log.start ?? 0))
  const from = Math.max(oldest, Math.min(...ends, to - 24) - 4)
  return {from, to, x: offset => Math.max(0, Math.min(100, (offset - from) / (to - from) * 100))}
}

/**
 * A Lane is the log of one replica: a bar in the colours of the epochs in which its records were written.
 * All replicas of a partition have the same scale, so that their lengths can be compared.
 */
class Lane {
  constructor(name) {
    this.role = element('span')
    this.bar = element('div', {class: 'bar'})
    this.numbers = element('small')
    this.hw = element('i', {class: 'hw'})
    this.open = element('i', {class: 'open'})
    this.held = element('i', {class: 'held'})
    this.reader = element('i', {class: 'reader'})
    this.element = element('div', {class: 'lane'}, element('div', {}, element('b', {}, name), this.role), this.bar, this.numbers)
  }

  /** @param {State} state */
  update(state, name, broker, step) {
    const part = state.parts[name], log = part.logs?.[broker]
    const absent = !part.on?.includes(Number(broker))
    this.element.classList.toggle('absent', absent || !log)
    this.element.classList.toggle('lit', false)
    this.role.className = ''
    if (absent || !log) setText(this.role, absent ? 'no copy here' : 'no copy yet')
    if (absent || !log) return
    const leads = part.leader === Number(broker), up = isUp(state.brokers[broker])
    const inSync = part.isr.includes(Number(broker)), eligible = part.elr.includes(Number(broker))
    const role = leads ? (up ? 'leads' : 'was the leader') : inSync ? 'in sync' : eligible ? 'out of sync, in ELR' : 'out of sync'
    const moves = part.adding?.includes(Number(broker)) ? ', arriving' : part.removing?.includes(Number(broker)) ? ', leaving' : ''
    setText(this.role, role + moves)
    this.role.className = leads && up ? 'leads' : inSync ? 'in' : 'out'
    const concerned = step?.part === name && (step.on ? step.on === 'broker-' + broker : leads)
    this.element.classList.toggle('lit', concerned)
    this.draw(part, log, leads && up ? lowestCommitted(state, name) : undefined)
  }

  draw(part, log, read) {
    const {from, to, x} = scaleOf(part), place = (e, a, b) => { e.style.left = x(a) + '%'; e.style.width = x(b) - x(a) + '%' }
    this.bar.classList.toggle('cells', to - from <= maxCells)
    const begun = (log.epochs ?? []).filter(([, first], i, all) => (all[i + 1]?.[1] ?? log.end) > Math.max(first, from))
    const segments = syncChildren(this.bar, [...begun.map(([epoch]) => epoch), 'open', 'held', 'hw', 'reader'], key =>
      ({open: this.open, held: this.held, hw: this.hw, reader: this.reader})[key] ?? element('div', {class: `log e${key % 4}`}))
    begun.forEach(([epoch, first], i) => {
      const begin = Math.max(first, log.start ?? 0, from), end = begun[i + 1]?.[1] ?? log.end
      place(segments[i], begin, end)
      segments[i].style.setProperty('--cell', 100 / (end - begin) + '%')
      setText(segments[i], x(end) - x(begin) > 22 ? `epoch ${epoch}` : x(end) - x(begin) > 6 ? String(epoch) : '')
    })
    place(this.open, Math.min(log.hw, log.end), log.end)
    this.open.hidden = log.end <= log.hw
    this.hw.style.left = x(log.hw) + '%'
    this.reader.hidden = read === undefined
    if (read !== undefined) this.reader.style.left = x(read) + '%'
    const held = log.stable < log.hw
    this.held.hidden = !held
    if (held) place(this.held, log.stable, log.hw)
    setText(this.numbers, (held ? `last stable ${log.stable}, ` : '') + (log.end > log.hw ? `HW ${log.hw}, end ${log.end}` : `HW = end ${log.end}`))
  }
}

/** Returns the lowest offset that any group has committed for a partition. */
function lowestCommitted(state, name) {
  const read = Object.values(state.groups).map(group => group.read?.[name]).filter(offset => offset !== undefined)
  return read.length ? Math.min(...read) : undefined
}

const isUp = broker => broker?.process === 'running' || broker?.process === 'paused'

const marks = {running: '', paused: '⏸ ', stopped: '■ ', killed: '✖ ', off: '⚡ ', failed: '✖ '}
const words = {off: 'powered off', failed: 'failed'}

const processWords = process => (marks[process] ?? '') + (words[process] ?? process)

/** A Column is a broker with the lanes of its replicas. */
class Column {
  constructor(broker) {
    this.state = element('span')
    this.lanes = element('div', {class: 'lanes'})
    this.map = element('canvas', {hidden: '', role: 'img'})
    this.footer = element('footer', {class: 'live'})
    this.element = element('section', {class: 'broker', 'aria-label': `Broker ${broker}`},
      element('h3', {}, `Broker ${broker}`, this.state), this.map, this.lanes, this.footer)
    this.map.addEventListener('click', event => {
      const {left, width} = this.map.getBoundingClientRect(), size = width / this.map.width
      const i = Math.floor((event.clientX - left) / size / 3) + Math.floor(event.offsetY / size / 3) * Math.floor(this.map.width / 3)
      if (this.drawn?.[i]) this.element.dispatchEvent(new CustomEvent('pin', {bubbles: true, detail: this.drawn[i]}))
    })
  }

  /** @param {State} state */
  update(state, broker, names, all, step) {
    const {process, as} = state.brokers[broker], up = isUp(state.brokers[broker])
    this.element.classList.toggle('down', !up)
    const apart = Object.values(state.faults).some(fault => fault.node === 'broker-' + broker)
    this.element.classList.toggle('apart', apart)
    setText(this.state, processWords(process) + (up && as !== 'unfenced' ? ', fenced' : '') + (apart ? ', has a fault' : ''))
    const lanes = syncChildren(this.lanes, names, name => {
      const lane = new Lane(name)
      lane.element.lane = lane
      return lane.element
    })
    this.lanes.classList.toggle('compact', names.length > 4)
    lanes.forEach((lane, i) => lane.lane.update(state, names[i], broker, step))
    this.map.hidden = all.length <= maxLanes
    if (!this.map.hidden) this.paint(state, broker, all)
  }

  /** Draws a small square for each partition. Its colour means: leader, in sync, out of sync, or no leader. */
  paint(state, broker, all) {
    const id = Number(broker), size = 3, across = 100
    const mine = this.drawn = all.filter(name => state.parts[name].on.includes(id))
    const height = Math.ceil(mine.length / across) * size
    if (this.map.width !== across * size || this.map.height !== height) {
      this.map.width = across * size
      this.map.height = height
      this.colours = []
    }
    const pen = this.map.getContext('2d'), count = {leads: 0, behind: 0, orphans: 0}
    mine.forEach((name, i) => {
      const part = state.parts[name]
      let colour = '#9dbbdd'
      if (part.leader === -1) { colour = '#a8201a'; count.orphans++ }
      else if (part.leader === id) { colour = '#14467f'; count.leads++ }
      else if (!part.isr.includes(id)) { colour = '#e69f00'; count.behind++ }
      if (this.colours[i] === colour) return
      pen.fillStyle = this.colours[i] = colour
      pen.fillRect(i % across * size, Math.floor(i / across) * size, size - 1, size - 1)
    })
    this.map.setAttribute('aria-label', `${plural(mine.length, 'partition')}: leads ${count.leads}, out of sync in ${count.behind}, no leader for ${count.orphans}`)
    this.map.title = this.map.getAttribute('aria-label')
  }
}
