'use strict'

// This Web Worker runs the playground's cluster, so that the page stays responsive. See cluster_js.go.

importScripts('wasm_exec.js')

/** @typedef {{id: number, path: string, command: string}} PageRequest */

/** The requests that arrive before the cluster has started. @type {PageRequest[]} */
const early = []
onmessage = ({data}) => early.push(data)

/** The cluster calls this function once it can respond. @param {(request: PageRequest) => void} respond */
function serve(respond) {
  onmessage = ({data}) => respond(data)
  setTimeout(() => early.splice(0).forEach(request => respond(request)))
}

async function runCluster() {
  const go = new (Reflect.get(self, 'Go'))()
  const response = await fetch('brokersim.wasm') // not streamed, because that needs the right Content-Type
  if (!response.ok) throw new Error(`cannot load brokersim.wasm: status ${response.status}`)
  const {instance} = await WebAssembly.instantiate(await response.arrayBuffer(), go.importObject)
  await go.run(instance)
}

runCluster().then(() => postMessage({status: 'the cluster has stopped'}), error => postMessage({status: error.message}))
