// Shared by the JavaScript clients: generates records until standard input ends, and
// counts those that are acknowledged and read.
const [bootstrap, topic, group] = process.argv.slice(2)
const acked = new Set()
const places = new Map() // for each value that was read, the partitions and offsets where it was found
let ending = false
process.stdin.resume().on('end', () => { ending = true })

const pause = ms => new Promise(resolve => setTimeout(resolve, ms))
const missing = () => [...acked].filter(value => !places.has(value)).length

// write sends ten records at a time, spread over all partitions, until standard input ends.
async function write (codec, send) {
  for (let i = 0; !ending; i += 10) {
    const values = Array.from({ length: 10 }, (_, n) => `${codec} ${i + n}` + ' pizza'.repeat(50))
    try {
      await send(values)
      values.forEach(value => acked.add(value))
    } catch {} // unacknowledged records do not count as lost
    await pause(5)
  }
}

// note records that a consumer has read a value at an offset.
function note (partition, offset, value) {
  if (!places.has(value)) places.set(value, new Set())
  places.get(value).add(`${partition}@${offset}`)
}

// untilRead waits until all acknowledged records are read, or reading stops making progress.
async function untilRead () {
  for (let left = missing(), since = Date.now(); left > 0 && Date.now() - since < 30_000; await pause(100)) {
    const now = missing()
    if (now < left) [left, since] = [now, Date.now()]
  }
}

// verdict prints the counts of acknowledged, read, lost and duplicated records.
function verdict (client, codecs) {
  const doubled = [...places.values()].reduce((sum, at) => sum + at.size - 1, 0)
  console.log(`${client} codecs=${codecs} acked=${acked.size} read=${places.size} lost=${missing()} doubled=${doubled}`)
}

module.exports = { bootstrap, topic, group, write, note, untilRead, verdict }
