'use strict'

// The live viewer follows a running cluster, and controls it with the shell commands of "brokersim up".

const acts = {
  running: [['Kill', 'kill'], ['Power off', 'poweroff'], ['Pause', 'pause'], ['Isolate', 'isolate']],
  paused: [['Resume', 'resume'], ['Kill', 'kill']],
}

/** Shows a button for each command that applies to a broker in its current state. */
function updateControls(footer, node, process) {
  const now = acts[process] ?? [['Start', 'start']]
  syncChildren(footer, now.map(([, verb]) => verb), verb => {
    const line = `${verb} ${node.replace('broker-', '')}`
    return element('button', {title: line, onclick: () => command(line)}, [...Object.values(acts).flat(), ['Start', 'start']].find(([, v]) => v === verb)[0])
  })
}

/** Sends a shell command, and displays it so that the user learns what to type. */
async function command(line) {
  setText($('#typed'), `› ${line}`)
  go(Infinity)
  try {
    const answer = await fetch('do', {method: 'POST', body: line, headers: {'Brokersim-Token': recording.live.token}})
    if (!answer.ok) setText($('#typed'), `› ${line}: ${(await answer.text()).trim()}`)
  } catch {
    setText($('#typed'), `› ${line}: the cluster does not respond`)
  }
}

/** Receives lines from the server, and redraws at most twenty times a second. A hidden tab draws nothing. */
function follow() {
  const lines = new EventSource(`lines?after=${run.lines.at(-1)?.n ?? 0}&server=${recording.live.server ?? ''}`)
  let drawn = true
  const show = () => {
    drawn = true
    if (follows && !asking) go(predicting ? run.at : Infinity)
    else draw()
  }
  const status = words => { setText($('#live'), words); $('#live').className = words === 'live' ? '' : 'lost' }
  lines.onopen = () => status('live')
  lines.onerror = () => {
    status('no connection')
    if (lines.readyState === EventSource.CLOSED) setTimeout(follow, 1000) // the browser has stopped trying
  }
  lines.addEventListener('anew', () => location.reload())
  lines.onmessage = ({data}) => {
    run.add([JSON.parse(data)])
    if (drawn) setTimeout(requestAnimationFrame, 50, show)
    drawn = false
  }
}

/** Sends a command for the selected broker. verb chooses the command from the state of the broker's process. */
function act(verb) {
  if (run.state.brokers[chosen]) command(`${verb(run.state.brokers[chosen].process)} ${chosen}`)
}

/** Enables the live controls and starts to follow the cluster. */
function goLive() {
  document.body.classList.add('is-live')
  for (const id of ['live', 'save', 'newest', 'typed']) $('#' + id).hidden = false
  $('#newest').onclick = () => go(Infinity)
  $('#save').onclick = () => location.assign('saved.html')
  Object.assign(keys, {
    n: () => go(Infinity), h: () => command('heal'), s: () => $('#save').click(),
    k: () => act(process => isUp({process}) ? 'kill' : 'start'), o: () => act(() => 'poweroff'),
    u: () => act(process => process === 'paused' ? 'resume' : 'pause'), x: () => act(() => 'isolate'),
  })
  for (let i = 1; i <= 9; i++) keys[i] = () => { if (run.state.brokers[i]) { chosen = String(i); draw() } }
  const stories = recording.live.stories ?? []
  if (stories.length) {
    $('#stories').hidden = false
    $('#stories select').append(...stories.map(({name, shows}) => element('option', {value: name}, shows)))
    $('#stories select').onchange = ({target}) => { if (target.value) location.assign(`story/${target.value}`) }
  }
  follow()
}
