'use strict'

// This file draws the notes below a leader's records: the locks and delivery counts of a share group, and marks.

/** Returns the locks of a share partition. They end with the leader that gave them. @param {State} state  @param {Group} group  @param {string} part */
function locksOf(state, group, part) {
  const locks = group.locks?.[part], p = state.parts[part]
  return locks && p && locks.epoch === p.epoch && isUp(state.brokers[p.leader]) ? locks : undefined
}

/** Returns the share group that reads a partition. @param {State} state  @param {string} part */
const shareGroupOf = (state, part) => Object.values(state.groups).find(group => group.kind === 'share' && group.read?.[part] !== undefined)

/** Returns the oldest record of a partition that a share group has not finished. @param {State} state  @param {string} part  @returns {RecordID | undefined} */
function oldestUnfinished(state, part) {
  const offset = shareGroupOf(state, part)?.read?.[part] ?? Infinity, log = state.parts[part] && mainLog(state.parts[part])
  const epoch = log && offset < log.end ? epochAt(log.epochs, offset) : undefined
  return epoch === undefined ? undefined : {part, epoch, offset}
}

/** Draws a padlock. @param {number} x  @param {number} y  its middle */
const padlock = (x, y) => shape('g', {class: 'lock e3', transform: `translate(${x} ${y})scale(.85)`},
  shape('circle', {r: 9, class: 'tone'}), stroke('M-2.5-1v-2a2.5 2.5 0 0 1 5 0v2', 'glyph'), box(-4.5, -1, 9, 6.5, 'inv', 1))

/**
 * Draws a note for each record in view that has a mark, or that a share group has been given.
 * @param {View} view  @param {string} part  @param {Log} log  @param {number} first  the first offset in view  @param {number} y
 */
function drawNotes({state}, part, log, first, y) {
  const group = shareGroupOf(state, part), marks = state.marks?.[part] ?? {}, inFlight = group && locksOf(state, group, part)?.records
  /** @type {Child[]} */
  const notes = []
  for (let offset = first; offset < Math.min(log.end, first + slots); offset++) {
    const x = offsetX(first, offset) + cellWidth / 2, [, , is, deliveries, member] = inFlight?.find(([from, to]) => from <= offset && offset <= to) ?? []
    /** @param {string} look  @param {string} text */
    const note = (look, text) => !marks[offset - 1] && !marks[offset + 1] && fitted(x, y + 39, `c s ${look}`, text, cellWidth - 2)
    if (marks[offset]) notes.push(layer('mark', undefined, drawPill(Math.min(Math.max(x, cellX + 36), brokerEnd - 50), y + 35, marks[offset], 'red')))
    else if (is === 'acquired') notes.push(padlock(x + 22, y - 21), layer('e3', undefined, note('b tone', `${member} #${deliveries}`)))
    else if (is === 'available' && deliveries) notes.push(note('b r', `free #${deliveries}`))
    else if (is === 'acknowledged' || offset < (group?.read?.[part] ?? 0)) notes.push(note('m', is ? 'done' : 'final'))
  }
  return notes
}
