// The kafkajs consumer for readers.py, which describes its arguments and output. It runs until its input ends.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Kafka, logLevel } = require('kafkajs');

const text = (bytes) => bytes?.toString('latin1') ?? null;

async function main(bootstrap, ranges) {
  const logCreator = () => ({ log }) => console.error(JSON.stringify(log));
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.WARN, logCreator });
  const admin = kafka.admin();
  for (const { topic, partition, start, end } of ranges) {
    const { low, high } = (await admin.fetchTopicOffsets(topic)).find((one) => one.partition === partition);
    assert.deepEqual([topic, Number(low), Number(high)], [topic, start, end]);
  }
  await admin.disconnect();

  const consumer = kafka.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topics: ranges.map((range) => range.topic), fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ topic, partition, message: { offset, timestamp, key, value, headers } }) => {
      const pairs = Object.entries(headers).flatMap(([name, values]) => [values].flat().map((one) => [name, text(one)]));
      console.log(JSON.stringify([topic, partition, Number(offset), Number(timestamp), text(key), text(value), pairs]));
    },
  });
  await once(process.stdin.resume(), 'end');
  await consumer.disconnect();
}

main(process.argv[2], JSON.parse(process.argv[3]));
