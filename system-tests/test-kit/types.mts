// Must compile: shows that the declarations of the node:test wrapper accept each form of call.
import { test } from 'node:test';
import { withBalsa } from '../../test-kit/node/index.js';

test('types', withBalsa({ brokers: 5 }, async (balsa, t) => {
  await using held = await balsa.hold('commit', { group: t.name, applied: true });
  await held.wait({ hits: 2 });
  const hits: number = await balsa.error('produce', 'POLICY_VIOLATION', { skip: 1 }, (rule) => rule.hits());
  const text: string = await balsa.loseUnreplicated('orders', async (rule) => `${await rule.hits()} of ${hits}`);
  await (await balsa.unavailable('orders')).remove();
  await balsa.check({ processed: [text, Buffer.of(), { topic: 'orders', partition: 0, offset: 0n }] });
  const service = await balsa.service(['node', 'billing.js'], { group: 'billing', env: { FIXED: '1' } }).start();
  await service.crashAt(held, { timeoutMs: await service.stop() });
  await balsa.check({ processed: service.processed, sent: service.sent(), stallTimeoutMs: 5000 });
  await balsa.check({ processed: async () => [1], id: '/order/id', allow: ['duplicated'] });
  // @ts-expect-error There is no such operation.
  await balsa.hold('comit');
}));
