// Each test fails because of its service's bug, and passes with FIXED=1.
import { test } from 'node:test';
import { withBalsa } from 'balsa-test';
import { pay } from './payments.js';
import { refund } from './refunds.js';
import { placeOrder } from './shop.js';

test('retry is safe', withBalsa(async (balsa) => {
  await balsa.createTopic('orders');
  await balsa.loseResponse('produce', { topic: 'orders' }, () => placeOrder(balsa.grpc, 'o-1'));
  await balsa.check();
}));

test('payment survives failover', withBalsa(async (balsa) => {
  await balsa.createTopic('payments');
  await balsa.loseUnreplicated('payments', () => pay(balsa.grpc, 'p-1'));
  await balsa.check();
}));

test('crash skips no order', withBalsa(async (balsa) => {
  await balsa.produce('orders', ['o-1', 'o-2', 'o-3']);
  const commit = await balsa.hold('commit', { group: 'billing', applied: true });
  const billing = await balsa.service(['node', 'billing.js']).start();
  await billing.crashAt(commit);
  await billing.waitFor('o-3');
  await balsa.check({ processed: billing.processed });
}));

test('rebalance repeats no order', withBalsa(async (balsa) => {
  await balsa.produce('orders', ['o-1', 'o-2']);
  const shipping = await balsa.service(['node', 'shipping.js']).start();
  await shipping.waitFor('o-2');
  await balsa.rebalance('shipping');
  await balsa.produce('orders', ['o-3']);
  await shipping.waitFor('o-3');
  await balsa.check({ processed: shipping.processed });
}));

test('rejected refund is reported', withBalsa(async (balsa) => {
  await balsa.createTopic('refunds');
  await balsa.error('produce', 'POLICY_VIOLATION', { topic: 'refunds', skip: 1 });
  const accepted = await refund(balsa.grpc, ['r-1', 'r-2', 'r-3']);
  await balsa.check({ sent: accepted });
}));

test('crash repeats no invoice', withBalsa(async (balsa) => {
  await balsa.produce('orders', ['o-1', 'o-2', 'o-3']);
  await balsa.createTopic('invoices');
  const commit = await balsa.hold('commit', { group: 'invoicing' });
  const invoicing = await balsa.service(['node', 'invoicing.js']).start();
  await invoicing.crashAt(commit);
  await balsa.drain('invoicing');
  await balsa.check();
}));
