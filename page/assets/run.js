'use strict'

/**
 * What is shown of a cluster at one moment.
 * @typedef {object} State
 * @property {Object<string, {process: string, as: string}>} brokers  by number
 * @property {Object<string, {process: string}>} nodes  of the coordinator, by number
 * @property {string} [active]  the active coordinator node
 * @property {number} [term]
 * @property {Object<string, Part>} parts  by name, as in "orders-0"
 * @property {Object<string, Group>} groups
 * @property {Object<string, {state: string, broker: string}>} transactions  by transactional id
 * @property {Object<string, {what: string, node: string}>} faults
 *
 * @typedef {object} Part
 * @property {number} leader  -1: no leader
 * @property {number} epoch
 * @property {number[]} on  the brokers that have its replicas
 * @property {number[]} isr
 * @property {number[]} elr
 * @property {number[]} [adding] during a reassignment, the replicas that are added
 * @property {number[]} [removing] during a reassignment, the replicas that are removed
 * @property {Object<string, {start: number, end: number, hw: number, stable?: number, epochs: [number, number][]}>} logs
 *   by broker; stable is a leader's last stable offset, while it is below the high watermark
 *
 * @typedef {object} Group
 * @property {string} state
 * @property {number} generation
 * @property {number} members
 * @property {Object<string, string>} owners  by partition
 * @property {Object<string, number>} read  committed offsets, by partition
 *
 * A line of a run. A line without narration (say) only has the changes between two events.
 * @typedef {{n: number, seq?: number, ms: number, kind?: string, on?: string, part?: string, cause?: number,
 *   say?: string, why?: string, ask?: {text: string, answers: string[], right: number}, set?: object}} Line
 */

const isTree = value => value !== null && typeof value === 'object' && !Array.isArray(value)

/** Applies a JSON merge patch (RFC 7396) and returns the patch that undoes it. */
function merge(to, patch) {
  const undo = {}
  for (const [key, change] of Object.entries(patch)) {
    if (isTree(change) && isTree(to[key])) {
      put(undo, key, merge(to[key], change))
      continue
    }
    put(undo, key, to[key] ?? null)
    if (change === null) delete to[key]
    else if (isTree(change)) merge(to[key] = Object.create(null), change) // no prototype: a group may be called __proto__
    else to[key] = change
  }
  return undo
}

const put = (object, key, value) => Object.defineProperty(object, key, {value, enumerable: true, configurable: true, writable: true})

/** A Run is the recording of one cluster, and the current position in it. */
class Run {
  constructor(start, lines) {
    /** @type {State} */
    this.state = Object.create(null)
    merge(this.state, start)
    /** @type {Line[]} */
    this.lines = []
    this.undo = []
    this.done = 0 // how many lines are applied to the state
    /** @type {Line[]} the lines that have narration */
    this.steps = []
    this.places = [] // the index of each step in lines
    this.byNumber = new Map() // the index of a step by its line's number
    this.at = -1 // the step that is shown
    this.add(lines)
  }

  /** Adds lines at the end. */
  add(lines) {
    for (const line of lines) {
      if (line.say) {
        this.byNumber.set(line.n, this.steps.length)
        this.steps.push(line)
        this.places.push(this.lines.length)
      }
      this.lines.push(line)
    }
  }

  /** Moves the state to a step. The last step also includes the lines that follow it. */
  go(step) {
    this.at = Math.max(0, Math.min(step, this.steps.length - 1))
    const to = this.at + 1 < this.steps.length ? this.places[this.at] + 1 : this.lines.length
    for (; this.done < to; this.done++) this.undo[this.done] = merge(this.state, this.lines[this.done].set ?? {})
    while (this.done > to) merge(this.state, this.undo[--this.done])
  }

  get step() { return this.steps[this.at] }

  /** Returns the index of the step that caused the given one, or -1 if none is known. */
  causeOf(step) { return this.byNumber.get(this.steps[step]?.cause) ?? -1 }

  /** Returns the indexes of a step and of its direct and indirect causes. */
  chain(step) {
    const all = new Set()
    for (; step >= 0 && !all.has(step); step = this.causeOf(step)) all.add(step)
    return all
  }
}
