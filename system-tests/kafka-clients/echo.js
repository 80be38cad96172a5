// The kafkajs client of suite.py, which describes its arguments and streams.
const readline = require('node:readline');
const { Kafka, logLevel } = require('kafkajs');

async function main(bootstrap, topic, name) {
  const logCreator = () => ({ log }) => console.error(JSON.stringify(log));
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.INFO, logCreator });
  const consumer = kafka.consumer({ groupId: name });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message: { offset, timestamp, key, value, headers } }) => {
      const text = Object.entries(headers).map((header) => header.join('='));
      console.log([partition, offset, timestamp, key, value, text.join(',')].join('\t'));
    },
  });

  const producer = kafka.producer();
  await producer.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [key, value] = line.split('\t');
    await producer.send({ topic, messages: [{ key, value, headers: { source: name } }] });
  }
  await producer.disconnect();
  await consumer.disconnect();
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exit(1);
});
