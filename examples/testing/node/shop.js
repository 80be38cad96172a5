// Bug 1: the service retries without idempotence, which this client has only with acks: 'all'.
import { Producer } from 'balsa-client';
import { FIXED } from './settings.js';

export async function placeOrder(bootstrapServers, order) {
  const producer = new Producer({ bootstrapServers, clientId: 'shop', acks: FIXED ? 'all' : 'leader' });
  const send = () => producer.send({ topic: 'orders', value: order });
  try {
    await (FIXED ? send() : send().catch(send));
  } finally {
    await producer.close();
  }
}
