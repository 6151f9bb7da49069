// Bills each order with kafkajs, and serves a health check. With "bug" the handler does not await its work; with "ok" it does.
'use strict'

const http = require('node:http')
const timers = require('node:timers/promises')
const {Kafka, logLevel} = require('kafkajs')

const [mode, brokers, port] = process.argv.slice(2)

/** @param {import('kafkajs').KafkaMessage} order */
async function bill(order) {
  await timers.setTimeout(50)
  console.log('billed', String(order.value))
}

async function main() {
  http.createServer((_request, response) => response.end('ok')).listen(Number(port), '127.0.0.1')
  const consumer = new Kafka({brokers: brokers.split(','), logLevel: logLevel.ERROR}).consumer({groupId: 'billing'})
  consumer.on(consumer.events.CRASH, ({payload}) => {
    if (!payload.restart) process.exit(1) // the health check would keep the process alive without a consumer
  })
  await consumer.connect()
  await consumer.subscribe({topics: ['orders'], fromBeginning: true})
  await consumer.run({
    eachMessage: async ({message}) => {
      const billed = bill(message)
      if (mode !== 'bug') await billed
    },
  })
}

main()
