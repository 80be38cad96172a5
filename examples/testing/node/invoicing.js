// Bug 6: the service writes its output and commits its input in two separate steps.
import { Consumer, Producer } from 'balsa-client';
import { consumerOptions, FIXED } from './settings.js';

const options = consumerOptions('invoicing');
const { bootstrapServers, clientId } = options;
const producer = new Producer({ bootstrapServers, clientId, transactionalId: FIXED ? 'invoicing' : undefined });
if (FIXED) await producer.initTransactions();
const consumer = new Consumer({ ...options, isolationLevel: 'read_committed' });
await consumer.subscribe(['orders']);
for await (const record of consumer) {
  const invoice = { topic: 'invoices', value: `invoice for ${record.value}` };
  if (FIXED) {
    await producer.transaction(async () => {
      await producer.send(invoice);
      await producer.sendOffsets(consumer.groupOffsets());
    });
  } else {
    await producer.send(invoice);
    await consumer.commit();
  }
}
