// Bug 2: the producer takes the leader's word, as with Kafka's acks=1.
import { Producer } from 'balsa-client';
import { FIXED } from './settings.js';

export async function pay(bootstrapServers, payment) {
  const producer = new Producer({ bootstrapServers, clientId: 'payments', acks: FIXED ? 'all' : 'leader' });
  try {
    await producer.send({ topic: 'payments', value: payment });
  } finally {
    await producer.close();
  }
}
