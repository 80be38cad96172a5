// Bug 5: the service logs a failed send, and reports success all the same.
import { Producer } from 'balsa-client';
import { FIXED } from './settings.js';

/** Returns the refunds that were accepted. */
export async function refund(bootstrapServers, refunds) {
  const producer = new Producer({ bootstrapServers, clientId: 'refunds' });
  const accepted = [];
  for (const value of refunds) {
    try {
      await producer.send({ topic: 'refunds', value });
    } catch (error) {
      console.error(`${value}: ${error.message}`);
      if (FIXED) continue;
    }
    accepted.push(value);
  }
  await producer.close();
  return accepted;
}
