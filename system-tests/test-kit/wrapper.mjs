// Tests of the node:test wrapper. suite.py knows which of them must fail.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Producer } from '../../client/typescript/target/src/index.js';
import { withBalsa } from '../../test-kit/node/index.js';

const SERVICE = [fileURLToPath(new URL('service', import.meta.url)), '{kafka} {grpc}'];
const BILLING = ['node', fileURLToPath(new URL('../../examples/testing/node/billing.js', import.meta.url))];
const STUBBORN = { group: 'g', env: { STUBBORN: '1' } };
const kinds = (findings) => findings.map(({ kind }) => kind);

/** A process that is gone counts as a zombie. */
function awaitState(pid, states) {
  const deadline = Date.now() + 30_000;
  while (!states.includes(String(spawnSync('ps', ['-o', 'state=', '-p', pid]).stdout).trim() || 'Z')) {
    assert(Date.now() < deadline, `process ${pid} is not in one of the states ${states}`);
  }
}

async function ready(service) {
  await (await service.start()).waitFor('ready');
  return service;
}

async function withVariable(name, value, body) {
  const saved = process.env;
  process.env = { ...saved, [name]: value };
  await body().finally(() => (process.env = saved));
}

if (process.env.READY) {
  test('killed', withBalsa({ processes: process.env.PROCESSES === '1' }, async (balsa) => {
    await ready(balsa.service(SERVICE, STUBBORN));
    await balsa.pause({ broker: 1 });
    const rule = await balsa.hold('produce');
    writeFileSync(process.env.READY, `${balsa.control}\n`);
    await rule.wait();
  }));
} else {
  test('never hit', withBalsa((balsa) => balsa.loseResponse('produce', { topic: 'misspelled' }, () => {})));

  test('own failure', withBalsa((balsa) => balsa.hold('commit', () => assert.fail("the test's own failure"))));

  test('reported rule', withBalsa(async (balsa) => {
    await balsa.loseRequest('fetch');
    const failure = await balsa.check({ sent: [Buffer.from('unsent')].values() }).catch((error) => error);
    assert.deepEqual(kinds(failure.verdict.findings), ['send_error_ignored', 'rule_never_hit']);
    assert.match(readFileSync(failure.timeline, 'utf8'), /unsent/);
  }));

  test('data', withBalsa(async (balsa) => {
    await balsa.createTopic('t', { partitions: 2, replicationFactor: 3, configs: { 'retention.ms': 3_600_000 } });
    await balsa.produce('t', [{ key: 'k', value: Buffer.from('ü'), headers: { myId: 'v' }, partition: 1 }]);
    assert.deepEqual(await balsa.records('t'), [{ partition: 1, offset: 0, key: 'k', value: 'ü', headers: { myId: 'v' } }]);
    assert.equal((await balsa.verdict({ uniqueKeys: ['t'], sent: new Set(['k']) })).recordsChecked, 1);
    await assert.rejects(balsa.produce('t', [Buffer.of(255)]), /not UTF-8/);
    await assert.rejects(balsa.hold('produce', { topik: 't' }), /topik/);
  }));

  test('rules', withBalsa(async (balsa, t) => {
    await balsa.createTopic('t');
    const producer = new Producer({ bootstrapServers: balsa.grpc, clientId: 'café' });
    t.after(() => producer.close());
    const send = (value) => producer.send({ topic: 't', value });
    const held = await balsa.hold('produce', { clientId: 'café' });
    const sending = send('held');
    await held.wait();
    assert.deepEqual([await held.hits(), await balsa.records('t')], [1, []]);
    await held.release();
    await sending;
    await held[Symbol.asyncDispose]();
    await balsa.delay('produce', 50, () => send('delay'));
    await balsa.killBroker('produce', () => send('killBroker'));
    const unavailable = await balsa.unavailable('t');
    await Promise.all([send('unavailable'), unavailable.wait().then(() => unavailable.remove())]);
    assert.equal((await balsa.records('t')).length, 4);
  }));

  test('faults', withBalsa(async (balsa) => {
    await balsa.produce('t', ['a']);
    const broker = await balsa.moveLeader('t');
    assert.equal(await balsa.kill({ topic: 't' }), broker);
    await balsa.start(broker);
    await balsa.resume(await balsa.pause({ broker }));
    await balsa.stop({ broker: await balsa.restart({ broker }) });
    await balsa.heal();
    await assert.rejects(balsa.moveCoordinator('absent', { timeoutMs: 0 }), { code: 'not_found' });
    await assert.rejects(balsa.abortTransaction('absent', { timeoutMs: 0 }), { code: 'not_found' });
    await assert.rejects(withBalsa(() => {})(), /Another test/);
    await balsa.check();
  }));

  test('service', withBalsa(async (balsa) => {
    const service = await ready(balsa.service(SERVICE));
    const child = service.sent().at(-1);
    assert.deepEqual(service.sent(), [`${balsa.kafka} ${balsa.grpc}`, balsa.kafka, balsa.kafka, balsa.grpc, child]);
    assert.deepEqual(service.processed(), ['ready']);
    await service.freeze();
    awaitState(child, 'T');
    await service.resume();
    awaitState(child, 'RS');
    const commit = await balsa.hold('commit');
    await assert.rejects(service.crashAt(commit, { timeoutMs: 0 }), /no request for hold on commit.*last words/s);
    await assert.rejects(balsa.check(), /rule_never_hit.*last words/s);
    await service.freeze();
    assert.equal(await service.stop(), 3);
    assert.match(service.output(), /child has stopped\n$/);
  }));

  test('service end', async () => {
    let children;
    await withBalsa(async (balsa) => {
      const services = await Promise.all([1, 2, 3].map(() => ready(balsa.service(SERVICE, STUBBORN))));
      children = services.map((service) => service.sent().at(-1));
      await assert.rejects(services[0].stop({ timeoutMs: 100 }), /100 ms of SIGTERM, and was killed.*last words/s);
      await services[1].kill();
      for (const child of children.slice(0, 2)) awaitState(child, 'Z');
      await assert.rejects(ready(balsa.service(['no-such-program'])), /code 127.*not found/s);
      const job = await balsa.service(['sh', '-c', '[ "$PWD" = / ] && exit 4'], { cwd: '/' }).start();
      assert.equal(await job.wait(), 4);
    })();
    awaitState(children[2], 'Z');
  });

  test('service died', withBalsa(async (balsa) => {
    const service = await balsa.service(['sh', '-c', 'exit 5']).start();
    while (service.running) await setTimeout(10);
  }));

  test('expectations', withBalsa(async (balsa) => {
    await balsa.produce('orders', [1, 2].map((id) => ({ value: `{"order":{"id":${id}}}`, headers: { id: `h${id}` } })));
    const billing = await balsa.service(BILLING, { group: 'billing', member: 'billing', env: { FIXED: '1' } }).start();
    await balsa.drain('billing', { topics: ['orders'] });
    await balsa.check({ processed: billing.processed });
    await balsa.check({ processed: ['h1', 'h2'], id: 'header:id' });
    const twice = { processed: [1, 1, 2], id: '/order/id', exactlyOnce: true, allow: 'processed_twice' };
    const { passed, repeats, allowed } = await balsa.verdict(twice);
    assert.deepEqual([passed, repeats, kinds(allowed)], [true, 1, ['processed_twice']]);
    await billing.freeze();
    await balsa.produce('orders', ['late']);
    assert.deepEqual(kinds((await balsa.verdict({ group: 'billing', stallTimeoutMs: 500 })).findings), ['stalled']);
    await billing.kill();
    await assert.rejects(balsa.expireSession('billing', { timeoutMs: 0 }), /has no member/);
    await balsa.check({ processed: (await billing.start()).processed });
  }));

  test('attach', async () => {
    let first;
    await withBalsa((balsa) => (first = balsa))();
    const attached = withBalsa({ brokers: 2 }, (balsa) => assert.equal(balsa.kafka, first.kafka));
    await withVariable('BALSA_CONTROL', first.control, attached);
  });

  test('start failure', async () => {
    await assert.rejects(withBalsa({ config: { 'no.such.option': 1 } }, () => {})(), /code \d+:\n.*no.such.option/);
    await assert.rejects(withVariable('BALSA_HOME', '/absent', withBalsa({ brokers: 2 }, () => {})), /set BALSA_HOME/);
  });
}
