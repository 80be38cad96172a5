// Bug 3: the consumer commits a record before it has processed it.
import { Consumer } from 'balsa-client';
import { consumerOptions, FIXED, processRecord } from './settings.js';

const consumer = new Consumer(consumerOptions('billing'));
await consumer.subscribe(['orders']);
for await (const record of consumer) {
  if (FIXED) {
    processRecord(record);
    await consumer.commit();
  } else {
    await consumer.commit();
    processRecord(record);
  }
}
