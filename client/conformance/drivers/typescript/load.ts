// The load program of the TypeScript client. See ../../README.md.
import { createInterface } from 'node:readline';
import { Consumer, Producer, QueueConsumer } from 'balsa-client';
import type { ConsumerRecord } from 'balsa-client';

const PARTITIONS = 12;
const VALUE_BYTES = 1000;
const DIGITS = 10;
const HANDLERS = 16;

const [role, bootstrapServers, topic, groupId] = process.argv.slice(2);
const events = ['ready'];
setInterval(() => events.length > 0 && console.log(events.splice(0).join('\n')), 50);

const report = ({ partition, offset, value }: ConsumerRecord) =>
  void events.push(`record ${partition} ${offset} ${value!.toString('latin1', 0, DIGITS)}`);
const reportLoss = () => void events.push('lost');

async function produce(): Promise<void> {
  const producer = new Producer({ bootstrapServers });
  let sent = 0;
  for await (const line of createInterface({ input: process.stdin })) {
    for (const total = Number(line); sent < total; sent++) {
      const number = Math.floor(sent / PARTITIONS);
      const value = Buffer.from(String(number).padStart(DIGITS, '0').padEnd(VALUE_BYTES));
      producer.send({ topic, partition: sent % PARTITIONS, value }).then(
        ({ partition, offset }) => events.push(`record ${partition} ${offset} ${number}`),
        (error) => events.push(`failed ${error}`),
      );
    }
  }
}

async function consume(): Promise<void> {
  const consumer = new Consumer({ bootstrapServers, groupId, autoCommit: false, autoOffsetReset: 'earliest' });
  await consumer.subscribe([topic], { onRevoked: reportLoss, onLost: reportLoss });
  for (;;) {
    for (const start = performance.now(); performance.now() - start < 1000;) {
      (await consumer.poll(200)).forEach(report);
    }
    await consumer.commit().then(
      () => events.push('committed'),
      (error) => console.error(`A commit failed: ${error}`),
    );
  }
}

function work(): Promise<void> {
  const queue = new QueueConsumer({ bootstrapServers, groupId, topic, start: 'earliest' });
  return queue.work(async ({ record }) => report(record), { concurrency: HANDLERS, onLockLost: reportLoss });
}

const roles: Record<string, () => Promise<void>> = { producer: produce, consumer: consume, worker: work };
await roles[role]!();
process.exit();
