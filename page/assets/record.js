'use strict'

// This file shows the history of one record, and the scoreboard.

/**
 * The two lines of text for each kind of happening, given its broker or offset, its client, and its batch.
 * @type {Record<string, (n: number, client: string, batch: Batch) => [string, string]>}
 */
const historyWords = {
  sent: (_n, client) => ['Sent', `by ${client}`],
  appended: n => ['Appended', `on broker ${n}`],
  retried: n => ['Retried', `on broker ${n}`],
  deduplicated: () => ['Retried', 'no second copy'],
  replicated: n => ['Replicated', `to broker ${n}`],
  acknowledged: (_n, _client, batch) => [batch.records?.[0].sent ? 'Acknowledged' : 'Ack sent', `with acks=${batch.acks < 0 ? 'all' : batch.acks}`],
  rejected: n => ['No ack', `broker ${n}: error`],
  abandoned: (_n, client) => ['Given up', `by ${client}`],
  fetched: (_n, client) => ['Fetched', `by ${client}`],
  processed: (_n, client) => ['Processed', `by ${client}`],
  committed: (n, client) => [`Commit ${n}`, `by ${client}`],
  final: n => ['Final', `start offset ${n}`],
  aborted: () => ['Aborted', 'by a marker'],
  truncated: n => ['Truncated', `on broker ${n}`],
  dropped: n => ['Not on disk', `of broker ${n}`],
  lost: () => ['Lost', 'no copy is left'],
  missing: () => ['Lost', 'never read'],
  killed: (_n, client) => [client, 'is killed'],
  skipped: (_n, client) => ['Skipped', `by ${client}`],
}

const badHappenings = ['rejected', 'abandoned', 'truncated', 'dropped', 'killed', 'skipped', ...lossKinds]
const maxHappenings = 7

/** Returns a few words on what has become of a record. @param {Batch} batch  @param {Set<string>} past  the kinds of its happenings */
function fateOf(batch, past) {
  if (batch.marker) return 'Transaction marker'
  if (batch.aborted) return 'Aborted'
  if (past.has('unprocessed')) return 'Lost: in the log, never processed'
  if (lossKinds.some(kind => past.has(kind))) return batch.acks === 0 ? 'Lost, no ack requested' : 'Lost after the ack'
  if (past.has('abandoned') && !past.has('truncated')) return 'The producer has given up'
  if (past.has('acknowledged')) return batch.records?.[0].sent ? 'Acknowledged' : 'Ack sent'
  if (past.has('truncated') || past.has('dropped')) return 'Truncated, never acknowledged'
  return batch.acks === 0 ? 'No ack requested' : past.has('rejected') ? 'Not acknowledged' : 'Waiting for an ack'
}

/** Returns the happenings of a record that there is room for. @param {Run} run  @param {RecordID} id  @param {Batch} batch */
function happeningsOf(run, id, batch) {
  const sent = run.dataOf(id)?.sent, all = run.historyOf(id).filter(h => h[1] in historyWords)
  if (sent) all.unshift([sent, 'sent', 0, 0, 0, batch.client ?? ''])
  // Repeats of a kind go first, and then the kinds that say least.
  const repeats = all.filter((h, i) => all.findIndex(other => other[1] === h[1]) < i).reverse()
  const spare = [...repeats, ...all.filter(h => !repeats.includes(h) && ['sent', 'replicated'].includes(h[1]))]
  const dropped = spare.slice(0, Math.max(0, all.length - maxHappenings))
  return all.filter(h => !dropped.includes(h)).slice(-maxHappenings)
}

/** @param {string} title  @param {string | undefined} text  @param {number} size */
const recordField = (title, text, size) =>
  [title, element('code', {title: text}, size < 0 ? 'null' : text ?? `(${plural(size, 'byte')})`)]

/** @param {View} view */
function drawRecord(view) {
  const {run, picked: id} = view
  $('record').hidden = !id && !Object.keys(run.state.producers).length && !run.state.lost?.length
  const batch = id && run.batchOf(id), data = id && run.dataOf(id), past = new Set(id && run.historyOf(id).map(h => h[1]))
  const lost = Boolean(id && run.isLost(id)) && !batch?.marker && !batch?.aborted
  const asKnown = (/** @type {string} */ words) => words === 'Acknowledged' && isAckUnderWay(view, batch?.client) ? 'Ack sent' : words
  fill($('record-name'), !id ? 'Record' : batch?.marker ? `${batch.marker === 'commit' ? 'Commit' : 'Abort'} marker` : `Record ${data?.key ?? id.offset}`)
  fill($('record-place'), id && `${id.part}, offset ${id.offset}, epoch ${id.epoch}`)
  fill($('record-fate'), batch ? asKnown(fateOf(batch, past)) : lost && 'Lost')
  $('record-fate').className = lost ? 'bad' : ''
  if (!id || !batch) {
    fill($('record-data'), id ? 'The history of this record was not recorded.' : 'Click a record to see its history.')
    return fill($('record-history'))
  }
  fill($('record-data'), batch.marker ? 'Written for the transaction coordinator. Applications never receive it.' : [
    data ? [recordField('key', data.key, data.sizes[0]), recordField('value', data.value, data.sizes[1])] : ['key and value', element('code', {}, 'not recorded')],
    'producer', element('code', {}, batch.client)])
  const happenings = happeningsOf(run, id, batch), over = lost || batch.marker || batch.aborted || past.has('truncated') || past.has('dropped')
  const ahead = over ? [] : [
    run.state.parts[id.part]?.on.length > 1 && !past.has('replicated') && 'Replicated',
    batch.acks !== 0 && !past.has('acknowledged') && !past.has('abandoned') && 'Acknowledged', !past.has('fetched') && 'Fetched',
  ].filter(Boolean).slice(0, maxHappenings - happenings.length)
  fill($('record-history'), happenings.map(([ms, what, , , n, client]) => {
    const [title, detail] = historyWords[what](n, client, batch)
    return element('li', {class: (badHappenings.includes(what) || what === 'committed' && past.has('unprocessed')) && 'bad'},
      element('time', {}, formatTime(ms)), element('b', {title}, asKnown(title)), element('span', {title: detail}, detail))
  }), ahead.map(title => element('li', {class: 'todo'}, element('time', {}, 'not yet'), element('span', {}, title))))
}

/**
 * Returns the records that a text names, among those up to now: by key, or by offset as in "127" or "orders-0 127".
 * @param {Run} run  @param {string} text  @param {string} focus  @returns {RecordID[]}
 */
function searchRecords(run, text, focus) {
  /** @type {RecordID[][]} */
  const [exact, similar] = [[], []]
  for (const batches of Object.values(run.state.batches ?? {})) {
    for (const {part, epoch, offset, records} of Object.values(batches)) {
      records?.forEach(({key}, i) => {
        if (key === text || key?.[0] === text[0] && shortKey(key) === text) exact.push({part, epoch, offset: offset + i})
        else if (key?.includes(text)) similar.push({part, epoch, offset: offset + i})
      })
    }
  }
  const [, part = focus, digits] = /^(?:(\S+?)[\s@:]+)?(\d+)$/.exec(text) ?? [], offset = Number(digits)
  const epochs = Object.values(run.state.parts[part]?.logs ?? {}).map(log => log.start <= offset && offset < log.end && !isCompacted(log, offset) ? epochAt(log.epochs, offset) : undefined)
  const byOffset = [...new Set(epochs)].filter(epoch => epoch !== undefined).sort((a, b) => b - a).map(epoch => ({part, epoch, offset}))
  return exact.length ? exact : byOffset.length ? byOffset : similar
}

/** @param {View} view */
function drawScore({state, line, picked}) {
  const lost = state.lost ?? [], idle = !isLive() && !Object.keys(state.producers).length && state.score?.every(({n}) => !n)
  fill($('score'), (idle ? [] : state.score ?? []).map(({label: title, n}) => {
    const children = [element('b', {}, figure(n)), title]
    const look = title === 'duplicated' && n > 0 ? 'bad' : title === 'lost' && line?.kind === 'story.verdict' && 'good'
    if (title !== 'lost' || n <= 0) return element('div', {class: look, 'data-count': title}, children)
    const next = lost[(lost.findIndex(id => sameRecord(picked, id)) + 1) % lost.length]
    return element(next ? 'button' : 'div', {id: 'lost', class: 'bad', 'data-count': title, onclick: next && (() => pick(next))}, children)
  }))
}
