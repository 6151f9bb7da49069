'use strict'

// This file draws who owns which partition in a group. That takes the place of the brokers while they have no records.

const maxOwnedParts = 8

/** Reports whether the owners say more about a step than the logs. @param {View} view */
function showsOwners(view) {
  const {run, state, line} = view, group = state.groups[shownGroup(view) ?? '']
  if (!group || group.kind === 'share' || isLive() || pinnedPart || line?.part || line?.kind?.startsWith('broker.')) return false
  if (asking && run.lines[run.next].part || (group.names?.length ?? 0) > maxMembers || run.partitions.length > maxOwnedParts) return false
  return run.partitions.every(name => !mainLog(state.parts[name])?.end)
}

/**
 * Draws a row for each member and a column for each partition. An arrow comes from the row of a partition's previous owner.
 * @param {View} view  @param {number} top  @param {number} width  @param {number} room  the most height to use
 */
function drawOwners(view, top, width, room) {
  const {run, state} = view, group = state.groups[shownGroup(view) ?? ''], members = group.names ?? [], roomy = width > narrowWidth
  const names = [...new Set([...members, ...Object.values(group.from ?? {})])].sort(byName)
  if (run.partitions.some(part => !group.owners?.[part])) names.push('')
  const height = Math.min(roomy ? 76 : 60, room / names.length), left = roomy ? 130 : 64, each = (width - left - 4) / run.partitions.length
  const middle = (/** @type {string} */ name) => top + (names.indexOf(name) + .5) * height - 3
  const rows = names.map(name => {
    const note = !name ? '' : !members.includes(name) ? 'gone' : state.killed[name] ? 'killed' : '', y = middle(name)
    return [box(0, y - height / 2 + 3, width, height - 6, note ? 'card dead' : name ? 'card' : 'rule'),
      fitted(10, y + (note ? -1 : 6), name ? 'b xl' : 'm', name || 'no owner', left - 12), note && label(10, y + 14, 'b r', note)]
  })
  const half = Math.min(22, height / 2 - 8), inset = roomy ? 10 : 2
  const tokens = run.partitions.map((part, i) => {
    const owner = group.owners?.[part] ?? '', from = group.from?.[part], x = left + (i + .5) * each, y = middle(owner)
    const still = !owner || group.stopped?.[part] || state.killed[owner], moved = owner && from && from !== owner
    const y0 = moved ? middle(from) : y, way = Math.sign(y - y0), cell = (/** @type {number} */ at, /** @type {string} */ look) =>
      box(x - each / 2 + inset, at - half, each - 2 * inset, 2 * half, look, 6)
    const note = moved && roomy && !still ? `from ${from}` : still ? roomy ? 'stands still' : 'still' : ''
    return shape('g', {class: `owned e3${still ? ' still' : ''}`, 'data-part': part, 'data-owner': owner},
      moved && [cell(y0, 'left'), stroke(`M${x} ${y0}V${y - way * (half + 8)}`, 'route'), stroke(`M${x} ${y - way * half}l-7 ${-way * 11}h14z`, 'tone')],
      layer(moved ? 'slide' : '', `--from:${y0 - y}px`, cell(y, 'box'),
        fitted(x, y + (note ? -2 : 5), 'b c l', roomy ? part : part.slice(part.lastIndexOf('-') + 1), each - 2 * inset - 4),
        note && fitted(x, y + 13, 'c s', note, each - 2 * inset - 4)))
  })
  return {height: names.length * height, drawn: shape('g', {id: 'owners'}, rows, tokens)}
}
