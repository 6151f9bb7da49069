'use strict'

// This file draws the sides of the stage: the producers and their transactions, and the consumers of one group.

const maxProducers = 3, maxMembers = 6, maxTransactions = 2

/**
 * Draws a titled row of up to three records.
 * @param {View} view  @param {number} x  @param {number} y  @param {string} title  @param {RecordID[]} records  @param {boolean} bad
 */
const drawTray = (view, x, y, title, records, bad = false) => records.length > 0 && [
  label(x + 12, y, bad ? 'b r' : 'm', title), records.slice(0, 3).map((id, i) => drawCell(view, id, x + 7 + i * cellWidth, y + 26, 36, 'soft', `${x}-${y}-${i}`)),
]

/** @param {View} view  @param {string} name  @param {number} y  @param {number} height */
function drawProducer(view, name, y, height) {
  const p = view.state.producers[name], own = p.sent !== undefined, dead = view.state.killed[name], roomy = height >= 140
  const ill = dead ? 'killed' : faultWords(view.state, `client-${name}`), acks = ill || (p.acks ? `acks=${p.acks}` : '')
  const mode = p.transactional ? 'transactional' : p.idempotent ? 'idempotent' : p.acks ? 'not idempotent' : ''
  /** @type {[string, number | undefined][]} A broker knows only what it has appended, and that it has sent an ack. */
  const counts = [own ? ['sent', p.sent] : ['appended', p.appended], [own ? 'acknowledged' : 'acks sent', p.acked],
    ['waiting', p.waiting], p.failed ? ['failed', p.failed] : ['retried', p.retried]]
  const nameFits = widthOf(name, 'b n') + widthOf(acks, 'b') <= 136
  view.producerY.set(name, y + Math.min(height / 2, 72))
  return shape('g', {class: 'producer', 'data-name': name}, box(0, y, producerWidth, height, dead ? 'card dead' : 'card'),
    fitted(12, y + 23, 'b l', name, nameFits ? 136 - widthOf(acks, 'b') : 142), label(153, y + (nameFits ? 23 : 40), ill ? 'e b r' : 'e b', acks),
    fitted(12, y + 40, 'm s', mode, nameFits ? 142 : 136 - widthOf(acks, 'b')),
    counts.slice(0, height >= 100 ? 4 : 2).map(([title, n], i) => {
      const x = i % 2 ? 74 : 12, top = roomy ? y + 72 + (i >> 1) * 44 : y + 58 + (i >> 1) * 31
      return [label(x, top, `${roomy ? 'xl' : 'n'} ${n ? 'b' : 'm'}`, figure(n)), label(x, top + (roomy ? 16 : 13), 'm s', title)]
    }),
    height >= 220 && [stroke(`M12 ${y + 144}h140`, 'rule'), drawProducerTray(view, p, y + 166)])
}

/** @param {View} view  @param {Producer} p  @param {number} y */
function drawProducerTray(view, p, y) {
  if (p.lost.length) return drawTray(view, 0, y, 'Acknowledged, lost', p.lost, true)
  if (!p.held?.length) return drawTray(view, 0, y, 'Last acknowledged', p.last)
  return [label(12, y, 'm', 'Waiting for an ack'), p.held.map((key, i) =>
    shape('g', {class: 'cell e0 open', transform: `translate(${9 + i * cellWidth} ${y + 8})`, onclick: () => findRecord(key)},
      cellShape('', 36), label(23, 16, 'b c l', '?'), fitted(23, 31, 'c s', shortKey(key), 44)))]
}

/** @param {View} view */
function drawProducers(view) {
  const {producers} = view.state, all = Object.keys(producers).sort(byName), transactions = drawTransactions(view)
  const busy = (/** @type {string} */ name) => Number(view.messages.some(m => m.client === name)) * 2 + Number(view.focus in producers[name].brokers)
  const room = stageHeight - transactions.height, most = room < 340 ? maxProducers - 1 : maxProducers
  const ranked = all.toSorted((a, b) => busy(b) - busy(a)), shown = ranked.slice(0, most).sort(byName), rest = ranked.slice(most)
  const each = (room - (rest.length ? 48 : 0) + cardGap) / shown.length - cardGap
  const large = shown.length === 2 && each >= 184 ? ranked[0] : undefined
  let y = stageTop
  const cards = shown.map(name => {
    const height = large ? name === large ? 222 : 2 * each - 222 : Math.min(222, each), card = drawProducer(view, name, y, height)
    y += height + cardGap
    return card
  })
  if (!all.length && !isLive()) return shape('g', {id: 'producers'}, transactions.drawn)
  return shape('g', {id: 'producers'}, label(0, 14, 'b n', 'Producers'), label(0, 31, 'm s', 'write to partition leaders'), cards,
    !all.length && [box(0, y, producerWidth, 56, 'rule'), label(producerWidth / 2, y + 33, 'c m', 'none yet')],
    rest.length > 0 && [box(0, y, producerWidth, 40, 'card'), label(12, y + 17, 'b', `and ${rest.length} more`),
      label(12, y + 32, 'm s', `${figure(rest.reduce((sum, name) => sum + producers[name].appended, 0))} appended`)],
    transactions.drawn)
}

/** @type {Record<string, string>} */
const unfinished = {Ongoing: 'open', PrepareCommit: 'committing', PrepareAbort: 'aborting'}
/** @type {Record<string, string>} */
const transactionStates = {...unfinished, Empty: 'not begun', CompleteCommit: 'committed', CompleteAbort: 'aborted'}

/** Draws the transactional ids. If there are many, it prefers the id of the current line and the unfinished ones. @param {View} view */
function drawTransactions({state, line}) {
  const ids = Object.keys(state.transactions), isUnfinished = (/** @type {string} */ id) => state.transactions[id].state in unfinished
  if (!ids.length) return {height: 0, drawn: undefined}
  const concerned = Object.keys(line?.set?.transactions ?? {}).filter(id => id in state.transactions)
  const ranked = [...new Set([...concerned, ...ids.filter(isUnfinished), ...ids])]
  const shown = ranked.slice(0, maxTransactions).sort(byName), rest = ranked.slice(maxTransactions)
  const height = 30 + shown.length * 32 + (rest.length ? 16 : 0), y = stageTop + stageHeight - height
  return {height: height + cardGap, drawn: shape('g', {id: 'transactions'}, box(0, y, producerWidth, height, 'card'), label(12, y + 19, 'b n', 'Transactions'),
    shown.map((id, i) => {
      const {state: is, broker} = state.transactions[id], where = isUp(state.brokers[broker]) ? `at broker ${broker}` : 'no coordinator'
      return [fitted(12, y + 37 + i * 32, '', id, 142), fitted(12, y + 51 + i * 32, isUnfinished(id) ? 'b s' : 'm s', `${transactionStates[is] ?? is}, ${where}`, 146)]
    }),
    rest.length > 0 && fitted(12, y + height - 9, 'm s', `${rest.length} more, ${rest.filter(isUnfinished).length} unfinished`, 142))}
}

/** The group that the user has chosen, if any. @type {string | undefined} */
let chosenGroup

/** Returns the members that read a partition. @param {Group | undefined} group  @param {string} part  @returns {string[]} */
const readersOf = (group, part) => group?.sharers?.[part] ?? (group?.owners?.[part] ? [group.owners[part]] : [])

/**
 * Returns how many records of a partition a member of a share group has locked.
 * @param {State} state  @param {Group} group  @param {string} part  @param {string} name
 */
function lockedBy(state, group, part, name) {
  return locksOf(state, group, part)?.by?.[name] ?? 0
}

/** Returns the group that is drawn: the chosen one, that of the newest step, or one that reads the partition in focus. @param {View} view */
function shownGroup({run, state, focus}) {
  const ids = Object.keys(state.groups)
  if (ids.length < 2) return ids.at(0)
  const wanted = [chosenGroup, ...Object.keys(run.lastStep()?.set?.groups ?? {}), ids.find(id => readersOf(state.groups[id], focus).length > 0)]
  return wanted.find(id => id !== undefined && id in state.groups) ?? ids[0]
}

/** Returns how many committed records a group has yet to commit, if that is known. @param {Part | undefined} part  @param {number | undefined} committed */
function lagOf(part, committed) {
  const log = part?.logs?.[part.leader]
  return !log ? undefined : committed !== undefined ? Math.max(0, log.hw - committed) : log.hw === log.start ? 0 : undefined
}

/** The ways to draw the consumers, best first: the height of a partition's row, of the tray, and the most rows in a card. */
const consumerLayouts = [
  {row: 46, tray: 62, rows: 6}, {row: 22, tray: 62, rows: 6}, {row: 40, tray: 0, rows: 6}, {row: 20, tray: 0, rows: 8}, {row: 18, tray: 0, rows: 3}, {row: 18, tray: 0, rows: 1},
]

/**
 * A consumer's card.
 * @typedef {{name: string, parts: string[], group: Group | undefined, records: RecordID[], unprocessed: boolean, alone: boolean}} Member
 */

/** Returns the members of a group, and the consumers without a group. @param {View} view  @param {Group | undefined} group  @returns {Member[]} */
function membersOf({run, state, focus}, group) {
  /** @type {Map<string, string[]>} */
  const owned = new Map((group?.names ?? []).toSorted(byName).map(name => [name, []]))
  for (const part of Object.keys(group?.sharers ?? group?.owners ?? {})) for (const name of readersOf(group, part)) owned.get(name)?.push(part)
  const blamed = run.failure?.client, unprocessed = (state.lost ?? []).filter(id => run.historyOf(id).some(h => h[1] === 'unprocessed'))
  const alone = Object.keys(state.consumers).filter(name => !owned.has(name) && !state.consumers[name].member).sort(byName)
  const gone = blamed && !owned.has(blamed) && state.consumers[blamed]?.member && state.killed[blamed] ? [blamed] : []
  return [...gone, ...owned.keys(), ...alone].map(name => {
    const parts = owned.get(name) ?? (alone.includes(name) ? Object.keys(state.consumers[name].brokers) : [])
    const bad = name === blamed && unprocessed.length > 0
    return {
      name, alone: alone.includes(name), group: owned.has(name) ? group : undefined, unprocessed: bad, records: bad ? unprocessed : state.consumers[name]?.last ?? [],
      parts: parts.length <= 8 ? parts.sort(byName) : [...parts.filter(p => p === focus), ...parts.filter(p => p !== focus)],
    }
  })
}

/** @param {View} view  @param {Member} member  @param {typeof consumerLayouts[number]} layout  @param {number} y  @param {number} height */
function drawConsumer(view, {name, parts, group, records, unprocessed}, layout, y, height) {
  const {state, focus} = view, c = state.consumers[name], dead = state.killed[name], x = consumerX, right = x + consumerWidth - 12
  const ill = dead ? 'killed' : faultWords(state, `client-${name}`)
  const note = ill || (c?.processed ? `${figure(c.processed)} processed` : c ? `${figure(c.fetched)} fetched` : '')
  const cut = parts.length > layout.rows, rows = cut ? parts.slice(0, Math.max(1, layout.rows - 1)) : parts
  view.consumerY.set(name, y + height / 2)
  return shape('g', {class: 'consumer', 'data-name': name}, box(x, y, consumerWidth, height, dead ? 'card dead' : 'card'),
    fitted(x + 12, y + 22, 'b l', name, 174 - widthOf(note, ill ? 'b n' : 's')), label(right, y + 22, ill ? 'e b r n' : 'e m s', note),
    !narrowWindow.matches && drawTimeout(view, `client-${name}`, x - 46, y + height / 2 - 14),
    rows.map((part, i) => {
      const middle = y + 31 + (i + .5) * layout.row, hot = part === focus, committed = group?.read?.[part]
      const shares = group?.kind === 'share', offsetName = shares ? 'start offset' : 'committed offset', countName = shares ? 'locks' : 'lag'
      const count = figure(shares ? lockedBy(state, group, part, name) : lagOf(state.parts[part], committed))
      const from = showsOwners(view) ? undefined : group?.from?.[part], nameEnd = widthOf(part, 'b n') + 18
      view.consumerY.set(`${part}/${name}`, middle)
      return shape('g', {class: 'row link', 'data-part': part, onclick: () => focusOn(part)},
        box(x + 4, middle - layout.row / 2 + 1, consumerWidth - 8, layout.row - 2, (hot && !dead ? 'lit' : 'clear') + (from ? ' moved' : ''), 7),
        layout.row >= 40 ? [
          fitted(x + 12, middle - 3, hot ? 'b n' : 'n', part, 136),
          from && nameEnd < 100 && layer('e3', undefined, fitted(x + nameEnd, middle - 3, 'tone s', `from ${from}`, 164 - nameEnd)),
          fitted(x + 12, middle + 13, 'm', !group ? `from broker ${c.brokers[part]}` : committed === undefined ? `no ${offsetName}` : `${offsetName} ${committed}`, 138),
          group && [label(right - 14, middle - 5, 'c s m', countName), fitted(right - 14, middle + 14, hot ? 'c b xl' : 'c xl m', count, 40)],
        ] : [
          fitted(x + 12, middle + 4.5, hot ? 'b' : '', part, group ? 92 : 180),
          group && fitted(right, middle + 4.5, 'e m s', (committed === undefined || shares ? '' : `at ${figure(committed)}, `) + `${countName} ${count}`, 88),
        ])
    }),
    cut && layout.rows > 1 && label(x + 12, y + 35 + (rows.length + .5) * layout.row, 'm s', `and ${plural(parts.length - rows.length, 'more partition')}`),
    layout.tray > 0 && drawTray(view, x, y + height - 52, unprocessed ? 'Never processed' : c?.processed ? 'Last processed' : 'Last fetched', records, unprocessed))
}

/** @param {View} view */
function drawConsumers(view) {
  const {groups} = view.state, id = shownGroup(view), group = id === undefined ? undefined : groups[id], ids = Object.keys(groups)
  const all = membersOf(view, group), owner = all.findIndex(m => m.parts.includes(view.focus))
  const shown = all.length <= maxMembers ? all : all.filter((_, i) => i === owner || i < maxMembers - (owner < maxMembers - 1 ? 1 : 2))
  const rest = [all.length > shown.length && `and ${plural(all.length - shown.length, 'more consumer')}`, ids.length > 1 && `Next of ${ids.length} groups →`].filter(Boolean)
  const firstAlone = group ? shown.findIndex(m => m.alone) : -1, headingHeight = 22
  const room = stageHeight - rest.length * 22 - (firstAlone < 0 ? 0 : headingHeight) - cardGap * (shown.length - 1)
  /** @param {typeof consumerLayouts[number]} layout */
  const heights = layout => shown.map(m => 35 + Math.min(m.parts.length, layout.rows) * layout.row + (m.records.length ? layout.tray : 0))
  const layout = consumerLayouts.find(l => heights(l).reduce((a, b) => a + b, 0) <= room) ?? consumerLayouts[consumerLayouts.length - 1]
  const spare = Math.min(12, Math.max(0, room - heights(layout).reduce((a, b) => a + b, 0)) / shown.length)
  let y = stageTop
  const cards = heights(layout).map((height, i) => {
    const heading = i === firstAlone && label(consumerX, (y += headingHeight) - 7, 'b n', 'Without a group')
    const card = [heading, drawConsumer(view, shown[i], layout, y, height + spare)]
    y += height + spare + cardGap
    return card
  })
  const generation = group?.generation === undefined ? '' : `${group.kind ? 'epoch' : 'gen.'} ${group.generation}`, stable = group?.state === 'Stable' || group?.state === 'Empty'
  const status = [stable && group.state, generation].filter(Boolean).join(', '), right = consumerX + consumerWidth
  const nextGroup = () => { chosenGroup = ids[(ids.indexOf(id ?? '') + 1) % ids.length]; draw() }
  if (!all.length && !group && !isLive()) return shape('g', {id: 'groups'})
  return shape('g', {id: 'groups'},
    fitted(consumerX, 14, 'b n', group ? `Group ${id}` : 'Consumers', consumerWidth - 6 - widthOf(status, 's')), label(right, 14, 'e m s', status),
    group?.state && !stable ? fitted(consumerX, 31, 'b r s', group.state, consumerWidth)
      : label(consumerX, 31, 'm s', !group ? 'read up to the high watermark' : `group coordinator: ${(group.broker ?? -1) < 0 ? 'none' : `broker ${group.broker}`}`),
    cards, !all.length && [box(consumerX, y, consumerWidth, 56, 'rule'), label(consumerX + consumerWidth / 2, y + 33, 'c m', group ? 'no members' : 'none yet')],
    rest.map((text, i) => shape('g', ids.length > 1 && i === rest.length - 1 ? {id: 'next-group', class: 'link', role: 'button', tabindex: 0, onclick: nextGroup} : {},
      label(consumerX + 12, stageTop + stageHeight - 4 - (rest.length - 1 - i) * 20, 'm', text))))
}
