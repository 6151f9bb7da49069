'use strict'

// The picture draws a State of package lessons (state.go). It draws a term only if the screen lists it.

/** @typedef {{record: string, epoch: number}} Cell */
/** @typedef {{broker: number, process: string, leads: boolean, epoch: number, highWatermark: number, log: Cell[], truncated: string, blocked: boolean, isolated: boolean}} Replica */
/** @typedef {{record: string, acks: string, via?: number, result: string, lost?: boolean}} Write */
/** @typedef {{log: Cell[], owner: string, committed: number}} Partition */
/** @typedef {{name: string, crashed: boolean, inGroup: boolean, holds: string, processed: string}} Member */
/**
 * @typedef {object} State
 * @property {number} leader
 * @property {number} epoch
 * @property {number[]} isr
 * @property {number[]} lastInISR
 * @property {number} minISR
 * @property {boolean} unclean
 * @property {Replica[]} replicas
 * @property {string} committed
 * @property {Write[]} writes
 * @property {string | null} read
 * @property {Partition[]} [partitions]
 * @property {Member[]} [members]
 */
/** @typedef {{label: string, from: number, to: number, limit: number}} Timer */
/** @typedef {{state: State, shows: string[], new?: string, timer?: Timer}} Scene */
/** @typedef {{from: Element, to: Element, side: 'left' | 'right', shift?: number, label: string, blocked?: boolean}} Arrow */
/** @typedef {Node | string | false | undefined | (Node | string | false | undefined)[]} Content */

/** Keeps a number on the line of the word that it belongs to. @param {string} text */
const keepNumbers = text => text.replace(/\b(broker|offset|epoch|partition) (?=\d)/gi, '$1\u00a0')

/**
 * Returns a new element. Content that is false or missing is left out.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag  @param {Partial<HTMLElementTagNameMap[T]>} properties  @param {...Content} content
 */
function element(tag, properties, ...content) {
  const made = document.createElement(tag)
  Object.assign(made, properties)
  made.append(...content.flat().filter(c => c !== false && c !== undefined).map(c => typeof c === 'string' ? keepNumbers(c) : c))
  return made
}

/** @param {string} className  @param {...Content} content */
const div = (className, ...content) => element('div', {className}, ...content)
/** @param {string} className  @param {...Content} content */
const span = (className, ...content) => element('span', {className}, ...content)
/** @param {...Content} content */
const bold = (...content) => element('b', {}, ...content)

/** Returns a term's part of the picture, highlighted if the screen explains the term. @param {Scene} scene  @param {string} term  @param {string} className  @param {...Content} content */
function part(scene, term, className, ...content) {
  return scene.shows.includes(term) && span(`${className} ${scene.new === term ? 'new' : ''}`, ...content)
}

/** Returns a log, with a line before the offset mark if that is not negative. @param {Scene} scene  @param {Cell[]} log  @param {number} mark  @param {string} markTerm */
function drawLog(scene, log, mark, markTerm) {
  /** @type {Content & unknown[]} */
  const slots = log.map(({record, epoch}, offset) => {
    const uncommitted = markTerm === 'high watermark' && scene.shows.includes('committed') && !scene.state.committed.includes(record)
    const colour = scene.shows.includes('epoch') ? `epoch-${epoch % 3}` : ''
    return span('slot', part(scene, 'offset', '', String(offset)), span(`cell ${colour} ${uncommitted ? 'uncommitted' : ''}`, record))
  })
  if (mark >= 0) slots.splice(mark, 0, part(scene, markTerm, 'mark'))
  return div('cells', slots)
}

/** @param {Scene} scene  @param {Replica} replica */
function drawBroker(scene, replica) {
  const {state, shows} = scene, running = replica.process === 'running', leads = replica.leads && shows.includes('leader')
  const log = drawLog(scene, replica.log, leads ? replica.highWatermark : -1, 'high watermark')
  if (replica.truncated && shows.includes('truncates')) {
    log.append(span('slot removed', part(scene, 'truncates', 'bad', 'truncated'), div('cells', [...replica.truncated].map(record => span('cell alarm', record)))))
  }
  if (!shows.includes('partition')) return div('box bare', log)
  if (!shows.includes('broker')) return div('box', div('name', bold(part(scene, 'partition', '', 'Partition'))), log)
  const stale = leads && state.leader !== replica.broker && part(scene, 'stale leader', 'role', 'stale leader')
  const role = !running ? span('bad', replica.process === 'stopped' ? 'shut down' : 'crashed')
    : leads ? stale || part(scene, 'leader', 'role', 'leader')
      : state.leader >= 0 && part(scene, 'follower', '', 'follower') || part(scene, 'replica', '', 'replica')
  return div(`box broker ${leads ? 'leads' : ''} ${running ? '' : 'down'} ${replica.isolated ? 'isolated' : ''}`,
    div('name',
      bold(part(scene, 'broker', '', `Broker ${replica.broker}`), running && !replica.isolated && part(scene, 'heartbeat', 'heart', '♥')),
      role, leads && part(scene, 'epoch', '', `of epoch ${replica.epoch}`), replica.isolated && span('bad', 'cut off'),
      !shows.includes('controller') && (state.isr.includes(replica.broker) ? part(scene, 'ISR', 'good', 'in the ISR') : part(scene, 'ISR', '', 'not in ISR'))),
    log)
}

/** @param {Scene} scene  @param {string} name  @param {Write[]} writes */
function drawProducer(scene, name, writes) {
  /** @type {Record<string, string>} */
  const words = {acknowledged: '✓', failed: 'error'}, latest = writes[writes.length - 1]
  return div('box client producer',
    div('name', bold(part(scene, 'producer', '', name)), part(scene, 'acks', '', `set to acks=${latest.acks}`)),
    div('cells', writes.map(write => {
      const result = write.lost && scene.shows.includes('lost') ? 'lost' : write.result
      return span('slot', span(`cell ${result === 'lost' ? 'alarm' : 'copy'}`, write.record),
        part(scene, result === 'lost' ? 'lost' : 'acknowledged', result, words[result] ?? result))
    })))
}

/** @param {string} letters  @param {string} repeated  the records that were processed twice  @param {string} turn  their label */
function drawCopies(letters, repeated = '', turn = '') {
  return [...letters].map(record => repeated.includes(record)
    ? span('slot', span('cell alarm', record), span('twice', turn)) : span('slot', span('cell copy', record), repeated !== '' && '\u00a0'))
}

/** @param {number[]} ids */
const nameBrokers = ids => `${ids.length > 1 ? 'brokers' : 'broker'} ${ids.join(', ')}`

/** @param {Scene} scene */
function drawController(scene) {
  const {leader, isr, lastInISR, epoch, replicas} = scene.state
  const passedOver = leader < 0 && lastInISR.length > 0 && replicas.some(r => r.process === 'running')
  return div('box controller', div('name', bold(part(scene, 'controller', '', 'Controller'))),
    div('facts',
      leader < 0 ? part(scene, 'offline', 'bad', bold('no leader: offline')) : part(scene, 'election', '', 'leader: ', bold(`broker ${leader}`)) || span('', 'leader: ', bold(`broker ${leader}`)),
      span('', 'ISR: ', bold(isr.length ? nameBrokers(isr) : 'empty')), passedOver && span('', 'last in the ISR: ', bold(nameBrokers(lastInISR))),
      part(scene, 'epoch', '', 'epoch: ', bold(String(epoch))),
      scene.state.unclean && part(scene, 'unclean election', '', 'unclean election: ', bold('on'))),
    scene.timer && drawTimer(scene.timer))
}

/** Returns a bar that fills at the speed of the recorded run. @param {Timer} timer */
function drawTimer({label, from, to, limit}) {
  const bar = element('progress', {max: limit, ariaLabel: label}), time = bold()
  let began = 0
  /** @param {number} seconds */
  const show = seconds => {
    bar.value = seconds
    time.textContent = `${seconds.toFixed(1)} of ${limit} s`
  }
  const advance = () => {
    const seconds = Math.min(from + (performance.now() - began) / 1000, to)
    show(seconds)
    if (seconds < to) requestAnimationFrame(() => bar.isConnected && advance())
  }
  const play = () => {
    began = performance.now()
    advance()
  }
  if (matchMedia('(prefers-reduced-motion: reduce)').matches) show(to)
  else play()
  return div('timer whole', div('row', span('', label), time), bar,
    from < to && div('', element('button', {className: 'link', id: 'replay', onclick: play}, 'Replay')))
}

/** Returns the explanation of the symbols that the boxes use. @param {Scene} scene  @param {Element[]} boxes */
function drawLegend(scene, boxes) {
  /** @param {string} selector */
  const uses = selector => boxes.some(box => box.querySelector(selector))
  const {state, shows} = scene, leader = state.replicas.find(r => r.broker === state.leader)
  const epochs = state.partitions || !shows.includes('epoch') || scene.new === 'epoch' ? [] : [...new Set(state.replicas.flatMap(r => r.log.map(c => c.epoch)))].sort((a, b) => a - b)
  return div('legend',
    uses('.acknowledged') && span('', span('good', '✓'), 'acknowledged'),
    uses('.lost') && span('', span('bad', bold('lost:')), 'acknowledged, but not on the leader'),
    uses('.heart') && span('', span('heart', '♥'), 'heartbeats arrive'),
    uses('.uncommitted') && part(scene, 'committed', '', span('cell uncommitted'), 'not committed'),
    uses('.mark') && (state.partitions ? part(scene, 'committed offset', 'bookmark', span('mark'), 'committed offset')
      : part(scene, 'high watermark', '', span('mark'), `high watermark: ${leader?.highWatermark}`)),
    uses('.twice') && span('', span('bad', bold('1st, 2nd:')), 'processed twice'),
    epochs.map(epoch => span('', span(`cell epoch-${epoch % 3}`), `written in epoch ${epoch}`)))
}

/** Returns the boxes and arrows of one partition's replicas. @param {Scene} scene */
function drawReplicas(scene) {
  const {state, shows} = scene, brokers = new Map(state.replicas.map(r => [r.broker, drawBroker(scene, r)]))
  const leader = state.replicas.find(r => r.broker === state.leader), leaderBox = brokers.get(state.leader)
  /** @type {Element[]} */
  const boxes = [...brokers.values()]
  /** @type {Arrow[]} */
  const arrows = []
  // Writes that could reach only broker 1 are those of a producer on its side of a network fault.
  const first = state.writes.filter(w => w.via === 1), others = state.writes.filter(w => w.via !== 1), two = first.length > 0 && others.length > 0
  for (const writes of shows.includes('producer') ? [first, others].filter(list => list.length) : []) {
    const second = two && writes === others, box = drawProducer(scene, second ? 'Producer 2' : 'Producer', writes)
    const target = writes === first && state.replicas[0].leads ? state.replicas[0] : leader, to = brokers.get(target?.broker ?? 0)
    boxes.splice(second ? 2 : 0, 0, box)
    // The arrow shows where the latest record went, and not where it may go next.
    const {record, result} = writes[writes.length - 1], blocked = result === 'waiting' && target?.process !== 'running'
    const arrived = result === 'refused' || target?.log.some(cell => cell.record === record)
    if (to && (arrived || blocked)) arrows.push({from: box, to, side: 'left', shift: -1, label: 'writes', blocked})
  }
  for (const replica of shows.includes('follower') && leader?.leads ? state.replicas : []) {
    const to = brokers.get(replica.broker), blocked = leader?.isolated || replica.isolated || replica.blocked && state.leader === 1
    if (leaderBox && to && !replica.leads && replica.process === 'running') arrows.push({from: leaderBox, to, side: 'right', label: 'copies', blocked})
  }
  if (shows.includes('consumer')) {
    const box = div('box client consumer', div('name', bold(part(scene, 'consumer', '', 'Consumer'))),
      div('cells', state.read === null ? 'has not asked yet' : drawCopies(state.read)))
    boxes.push(box)
    if (leaderBox) arrows.push({from: leaderBox, to: box, side: 'left', shift: 1, label: 'reads'})
  }
  if (shows.includes('controller')) boxes.push(drawController(scene))
  if (shows.includes('min.insync.replicas') && state.minISR > 1) boxes.push(div('facts', part(scene, 'min.insync.replicas', '', `min.insync.replicas=${state.minISR}`)))
  return {boxes, arrows}
}

/** Returns the boxes and arrows of a topic and its consumer group. @param {Scene} scene  @param {Partition[]} partitions */
function drawGroup(scene, partitions) {
  const members = scene.state.members ?? [], all = members.map(m => m.processed).join('')
  const repeated = [...all].filter((record, i) => all.indexOf(record) !== i).join('')
  const logs = partitions.map((p, i) => div('box partition',
    div('name', bold(`Partition ${i}`), p.owner !== '' && part(scene, 'rebalance', '', `assigned to ${p.owner}`)),
    drawLog({...scene, shows: scene.shows.filter(term => term !== 'epoch')}, p.log, p.committed, 'committed offset')))
  const consumers = members.map(m => div(`box client member ${m.crashed ? 'down' : ''}`,
    div('name', bold(m.name), m.crashed && span('bad', m.inGroup ? 'crashed' : 'crashed and removed')),
    div('work', m.processed ? ['has processed:', div('cells', drawCopies(m.processed, repeated, m.crashed ? '1st' : '2nd'))] : 'has processed nothing yet',
      m.holds !== '' && ['has read, but not processed:', div('cells', drawCopies(m.holds))])))
  /** @type {Arrow[]} */
  const arrows = partitions.flatMap((p, i) => {
    const owner = members.findIndex(m => m.name === p.owner)
    return owner < 0 ? [] : [{from: logs[i], to: consumers[owner], side: i ? 'right' : 'left', label: 'reads', blocked: members[owner].crashed}]
  })
  const boxes = [div('', bold(part(scene, 'topic', '', 'Topic “orders”'))), ...logs]
  if (members.length) boxes.push(div('', bold(part(scene, 'consumer group', '', 'Consumer group “warehouse”'))), ...consumers)
  if (scene.timer) boxes.push(drawTimer(scene.timer))
  return {boxes, arrows}
}

/** @param {string} tag  @param {Record<string, string | number>} attributes  @param {...(Node | string)} content */
function shape(tag, attributes, ...content) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag)
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, String(value))
  made.append(...content)
  return made
}

/** Returns the arrows for the boxes as they are laid out now. Arrows from one box share a label. @param {Element} picture  @param {Arrow[]} arrows */
function drawArrows(picture, arrows) {
  const frame = picture.getBoundingClientRect(), gutter = parseFloat(getComputedStyle(picture).paddingLeft), head = gutter / 4
  /** @param {Element} box  @param {number} shift */
  const middle = (box, shift) => (({top, height}) => top - frame.top + height / 2 + (box.matches('.broker') ? shift * head * 1.3 : 0))(box.getBoundingClientRect())
  /** @type {Element[]} */
  const lines = [], labels = []
  for (const [i, {from, to, side, shift = 0, label, blocked}] of arrows.entries()) {
    const edge = side === 'left' ? gutter : frame.width - gutter, out = side === 'left' ? -1 : 1, x = edge + out * gutter * 0.85
    const start = middle(from, shift), end = middle(to, shift), kind = blocked ? 'blocked' : ''
    lines.unshift(shape('g', {class: kind}, shape('path', {class: 'line', d: `M${edge} ${start}H${x}V${end}H${edge + out * head}`}),
      shape('path', {d: `M${edge} ${end}l${out * head * 1.4} ${-head * 0.8}v${head * 1.6}z`})))
    if (blocked) labels.push(shape('g', {class: kind}, shape('text', {class: 'cross', x, y: end}, '✕')))
    if (arrows.findIndex(a => a.from === from && a.side === side) === i) {
      const fromEnd = Math.max(Math.abs(end - start) / 2, blocked ? gutter * 1.4 : 0) // the label stays clear of the cross
      labels.unshift(shape('text', {transform: `translate(${x} ${end + Math.sign(start - end) * fromEnd}) rotate(-90)`}, label))
    }
  }
  return [...lines, ...labels]
}

/** @param {Scene} scene */
function drawPicture(scene) {
  const {partitions, replicas} = scene.state, {boxes, arrows} = partitions ? drawGroup(scene, partitions) : drawReplicas(scene)
  const canvas = shape('svg', {'aria-hidden': 'true'}), legend = drawLegend(scene, boxes)
  if (arrows.some(a => a.blocked)) legend.append(span('', span('bad', '✕'), 'nothing gets through'))
  const picture = div(`picture ${!partitions && replicas.length === 1 ? 'single' : ''}`, boxes, legend, canvas)
  const observer = new ResizeObserver(() => picture.isConnected ? canvas.replaceChildren(...drawArrows(picture, arrows)) : observer.disconnect())
  observer.observe(picture)
  return picture
}
