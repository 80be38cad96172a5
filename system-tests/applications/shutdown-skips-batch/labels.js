// A service: prints a label for each record of `orders`, and appends its value to the file BALSA_PROCESSED.
const { Kafka, logLevel } = require('kafkajs')
const fs = require('node:fs')
const { setTimeout: sleep } = require('node:timers/promises')

const fixed = process.argv.includes('--fixed')
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const kafka = new Kafka({ clientId: 'labels', brokers, connectionTimeout: 10000, logLevel: logLevel.WARN })
const consumer = kafka.consumer({ groupId: 'labels', sessionTimeout: 10000, maxWaitTimeInMs: 500 })
process.once('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))

async function print(order) {
  await sleep(100) // a call to the carrier
  fs.appendFileSync(process.env.BALSA_PROCESSED ?? '/dev/null', `${order.value}\n`)
}

async function main() {
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    ...(fixed && { eachBatchAutoResolve: false }),
    eachBatch: async ({ batch, resolveOffset, heartbeat, isRunning, isStale }) => {
      for (const order of batch.messages) {
        if (!isRunning() || isStale()) break
        await print(order)
        resolveOffset(order.offset)
        await heartbeat()
      }
    },
  })
}
main()
