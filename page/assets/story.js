'use strict'

const listed = 150 // how many steps are listed before and after the current one

/** The list of what happened, each step indented below what caused it. */
class Story {
  constructor(list, choose) {
    this.list = list
    this.choose = choose
  }

  /** @param {Run} run  @param {boolean} hideFuture  hides the steps after the current one */
  update(run, hideFuture) {
    const chain = run.chain(run.at), from = Math.max(0, run.at - listed)
    const to = hideFuture ? run.at + 1 : Math.min(run.steps.length, run.at + listed)
    const indexes = Array.from({length: Math.max(0, to - from)}, (_, i) => from + i)
    const items = syncChildren(this.list, indexes.map(i => run.steps[i].n), n => this.item(run, run.byNumber.get(n)))
    items.forEach((item, i) => {
      const at = indexes[i]
      item.className = [at === run.at ? 'here' : at > run.at ? 'later' : '', chain.has(at) ? 'chain' : ''].join(' ')
      item.firstChild.toggleAttribute('aria-current', at === run.at)
    })
    items[run.at - from]?.scrollIntoView({block: 'nearest'})
  }

  item(run, i) {
    const {ms, say} = run.steps[i]
    const button = element('button', {onclick: () => this.choose(run.byNumber.get(run.steps[i].n))}, element('small', {}, formatTime(ms - zero)), say)
    button.style.setProperty('--deep', Math.min(6, run.chain(i).size - 1))
    return element('li', {}, button)
  }
}

/** Shows each group's assignment, committed offsets and lag. */
function updateGroups(box, state) {
  const groups = Object.keys(state.groups).sort(byName)
  box.hidden = groups.length === 0
  const items = syncChildren(box, groups, () => element('li'))
  items.forEach((item, i) => {
    const group = state.groups[groups[i]], parts = Object.keys({...group.owners, ...group.read}).sort(byName)
    const text = [element('b', {}, `Group ${groups[i]}`), element('span', {}, groupWords(group))]
    for (const name of parts.slice(0, maxLanes)) {
      const hw = state.parts[name]?.logs?.[state.parts[name].leader]?.hw, read = group.read?.[name]
      const behind = read === undefined ? '' : ` read to ${read}` + (hw > read ? `, ${hw - read} behind` : '')
      text.push(element('span', {}, `${name} → `, element('b', {}, group.owners?.[name] ?? 'nobody'), behind))
    }
    if (parts.length > maxLanes) text.push(element('span', {}, `and ${plural(parts.length - maxLanes, 'more partition')}`))
    const now = text.map(e => e.textContent).join()
    if (item.now !== now) item.replaceChildren(...text)
    item.now = now
  })
}

const groupStates = {PreparingRebalance: 'rebalancing', CompletingRebalance: 'assigning partitions', Stable: 'stable', Empty: 'empty'}

const groupWords = group => `${groupStates[group.state] ?? group.state ?? ''}, generation ${group.generation ?? 0}, ${plural(group.members ?? 0, 'member')}`

const maxTransactions = 4

const unfinished = {Ongoing: 'open', PrepareCommit: 'committing', PrepareAbort: 'aborting'}
const transactionStates = {...unfinished, Empty: 'not begun', CompleteCommit: 'committed', CompleteAbort: 'aborted'}

/** Shows the transactional ids. If there are many, it prefers the id of the current step and the unfinished ones. */
function updateTransactions(box, state, step) {
  const ids = Object.keys(state.transactions), isUnfinished = id => state.transactions[id].state in unfinished
  box.hidden = ids.length === 0
  const concerned = Object.keys(step?.set?.transactions ?? {}).filter(id => id in state.transactions)
  const ranked = [...new Set([...concerned, ...ids.filter(isUnfinished), ...ids])], rest = ranked.slice(maxTransactions)
  const named = ranked.slice(0, maxTransactions).sort(byName).map(id => {
    const {state: is, broker} = state.transactions[id]
    const where = isUp(state.brokers[broker]) ? `at broker ${broker}` : 'no transaction coordinator'
    return element('span', {}, `${id}: `, element('b', {}, transactionStates[is] ?? is), `, ${where}`)
  })
  box.replaceChildren(element('b', {}, 'Transactions'), ...named,
    rest.length ? element('span', {}, `and ${rest.length} more, ${rest.filter(isUnfinished).length} of them unfinished`) : '')
}
