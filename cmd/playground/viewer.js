'use strict'

// This script is added to the playground's viewer. It draws the progress of the download, and keeps the chosen
// example in the address, so that it survives a reload. The block keeps its names apart from those of the viewer.
{
  const status = /** @type {HTMLElement} */ (document.getElementById('status'))
  const bar = Object.assign(document.createElement('progress'), {id: 'download', max: 100, value: 0, ariaLabel: 'Download of the cluster'})
  bar.style.cssText = 'position: fixed; left: 25%; top: 50%; width: 50%; height: 2rem; z-index: 9'
  document.body.append(bar)
  const watcher = new MutationObserver(() => {
    const loading = /^loading(?: (\d+)%)?$/.exec(status.textContent ?? '') // see worker.js
    bar.value = Number(loading?.[1] ?? 0)
    if (loading) return
    bar.remove()
    watcher.disconnect()
  })
  watcher.observe(status, {childList: true, characterData: true, subtree: true})

  const menu = /** @type {HTMLSelectElement} */ (document.getElementById('scene')), prefix = 'story/'
  menu.addEventListener('change', () => {
    if (menu.value === 'live') history.replaceState(null, '', location.pathname)
    else if (menu.value.startsWith(prefix)) history.replaceState(null, '', `?example=${encodeURIComponent(menu.value.slice(prefix.length))}`)
  }, {capture: true})
  const wanted = prefix + new URLSearchParams(location.search).get('example')
  if ([...menu.options].some(option => option.value === wanted)) {
    menu.value = wanted
    menu.dispatchEvent(new Event('change'))
  }
}
