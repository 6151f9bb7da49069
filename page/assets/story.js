'use strict'

const listed = 150 // steps before and after the present one

/** The list of what happened, each step indented below what caused it. */
class Story {
  constructor(list, choose) {
    this.list = list
    this.choose = choose
  }

  /** @param {Run} run  @param {boolean} blind  shows nothing that comes later */
  update(run, blind) {
    const chain = run.chain(run.at), from = Math.max(0, run.at - listed)
    const to = blind ? run.at + 1 : Math.min(run.steps.length, run.at + listed)
    const indexes = Array.from({length: Math.max(0, to - from)}, (_, i) => from + i)
    const items = keep(this.list, indexes.map(i => run.steps[i].n), n => this.item(run, run.byNumber.get(n)))
    items.forEach((item, i) => {
      const at = indexes[i]
      item.className = [at === run.at ? 'here' : at > run.at ? 'later' : '', chain.has(at) ? 'chain' : ''].join(' ')
      item.firstChild.toggleAttribute('aria-current', at === run.at)
    })
    items[run.at - from]?.scrollIntoView({block: 'nearest'})
  }

  item(run, i) {
    const {ms, say} = run.steps[i]
    const button = element('button', {onclick: () => this.choose(run.byNumber.get(run.steps[i].n))}, element('small', {}, clock(ms - zero)), say)
    button.style.setProperty('--deep', Math.min(6, run.chain(i).size - 1))
    return element('li', {}, button)
  }
}

/** The groups: who owns what, read to where, how far behind. */
function updateGroups(box, state) {
  const groups = Object.keys(state.groups).sort(byName)
  box.hidden = groups.length === 0
  const items = keep(box, groups, () => element('li'))
  items.forEach((item, i) => {
    const group = state.groups[groups[i]], parts = Object.keys({...group.owners, ...group.read}).sort(byName)
    const text = [element('b', {}, `Group ${groups[i]}`), element('span', {}, groupWords(group))]
    for (const name of parts.slice(0, mostLanes)) {
      const hw = state.parts[name]?.logs?.[state.parts[name].leader]?.hw, read = group.read?.[name]
      const behind = read === undefined ? '' : ` read to ${read}` + (hw > read ? `, ${hw - read} behind` : '')
      text.push(element('span', {}, `${name} → `, element('b', {}, group.owners?.[name] ?? 'nobody'), behind))
    }
    if (parts.length > mostLanes) text.push(element('span', {}, `and ${parts.length - mostLanes} more partitions`))
    const now = text.map(e => e.textContent).join()
    if (item.now !== now) item.replaceChildren(...text)
    item.now = now
  })
}

const groupStates = {PreparingRebalance: 'rebalances', CompletingRebalance: 'shares out its partitions', Stable: 'at work', Empty: 'has no members'}

const groupWords = group => `${groupStates[group.state] ?? group.state ?? ''}, generation ${group.generation ?? 0}, ${group.members ?? 0} members`

const mostTransactions = 4

const unfinished = {Ongoing: 'open', PrepareCommit: 'to be committed', PrepareAbort: 'to be aborted'}
const transactionStates = {...unfinished, Empty: 'not begun', CompleteCommit: 'committed', CompleteAbort: 'aborted'}

/** The transactional ids. Of many, that of the present step and the unfinished ones are named first. */
function updateTransactions(box, state, step) {
  const ids = Object.keys(state.transactions), isUnfinished = id => state.transactions[id].state in unfinished
  box.hidden = ids.length === 0
  const concerned = Object.keys(step?.set?.transactions ?? {}).filter(id => id in state.transactions)
  const ranked = [...new Set([...concerned, ...ids.filter(isUnfinished), ...ids])], rest = ranked.slice(mostTransactions)
  const named = ranked.slice(0, mostTransactions).sort(byName).map(id => {
    const {state: is, broker} = state.transactions[id]
    const where = isUp(state.brokers[broker]) ? `at broker ${broker}` : 'waits for a broker'
    return element('span', {}, `${id}: `, element('b', {}, transactionStates[is] ?? is), `, ${where}`)
  })
  box.replaceChildren(element('b', {}, 'Transactions'), ...named,
    rest.length ? element('span', {}, `and ${rest.length} more, ${rest.filter(isUnfinished).length} of them unfinished`) : '')
}
