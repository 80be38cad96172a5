// Bug 4: the consumer commits every 100 records, but not when its partitions are revoked.
import { Consumer } from 'balsa-client';
import { consumerOptions, FIXED, processRecord } from './settings.js';

const consumer = new Consumer(consumerOptions('shipping'));
await consumer.subscribe(['orders'], FIXED ? { onRevoked: () => consumer.commit() } : {});
let count = 0;
for await (const record of consumer) {
  processRecord(record);
  if (++count % 100 === 0) await consumer.commit();
}
