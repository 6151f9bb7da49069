'use strict'

// This Web Worker runs the playground's cluster, or those of the course's tasks, so that the page stays responsive.
// See cluster_js.go.

importScripts('wasm_exec.js')

/** @typedef {{id: number, path: string, command: string}} PageRequest */

/** The requests that arrive before the cluster has started. @type {PageRequest[]} */
const early = []
onmessage = ({data}) => early.push(data)

/** The cluster calls this function once it can respond. @param {(request: PageRequest) => void} respond */
function serve(respond) {
  setTimeout(() => {
    onmessage = ({data}) => respond(data)
    early.splice(0).forEach(request => respond(request))
  })
}

/** The size of the program without compression. main.go fills it in. */
const programBytes = Number('{{bytes}}')

/** Downloads the program, and reports the progress. It is stored compressed, because many static servers do not compress. */
async function download() {
  const response = await fetch('brokersim.wasm.gz')
  if (!response.ok || !response.body) throw new Error(`cannot load brokersim.wasm.gz: status ${response.status}`)
  // Some servers declare such a file as encoded, and then the browser has already decompressed it.
  const [probe, body] = response.body.tee(), reader = probe.getReader(), compressed = (await reader.read()).value?.[0] === 0x1f
  void reader.cancel()
  let received = 0, reported = -1
  const counted = (compressed ? body.pipeThrough(new DecompressionStream('gzip')) : body).pipeThrough(new TransformStream({transform(chunk, out) {
    received += chunk.length
    const percent = Math.floor(100 * received / programBytes)
    if (percent !== reported) postMessage({status: `loading ${percent}%`, loaded: percent / 100})
    reported = percent
    out.enqueue(chunk)
  }}))
  return new Response(counted).arrayBuffer()
}

async function runCluster() {
  const go = new (Reflect.get(self, 'Go'))()
  const {instance} = await WebAssembly.instantiate(await download(), go.importObject)
  await go.run(instance)
}

runCluster().then(() => postMessage({status: 'the cluster has stopped'}), error => postMessage({status: error.message}))
