'use strict'

// This script is added to the playground's viewer. It draws the progress of the download.
// The block keeps its names apart from those of the viewer.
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
}
