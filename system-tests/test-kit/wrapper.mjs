// Tests of the node:test wrapper. suite.py knows which of them must fail.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { Producer } from '../../client/typescript/target/src/index.js';
import { withBalsa } from '../../test-kit/node/index.js';

async function withVariable(name, value, body) {
  const saved = process.env;
  process.env = { ...saved, [name]: value };
  await body().finally(() => (process.env = saved));
}

if (process.env.READY) {
  test('killed', withBalsa({ processes: process.env.PROCESSES === '1' }, async (balsa) => {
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
    assert.deepEqual(failure.verdict.findings.map(({ kind }) => kind), ['send_error_ignored', 'rule_never_hit']);
    assert.match(readFileSync(failure.timeline, 'utf8'), /unsent/);
  }));

  test('data', withBalsa(async (balsa) => {
    await balsa.createTopic('t', { partitions: 2, replicationFactor: 3, configs: { 'retention.ms': 3_600_000 } });
    await balsa.produce('t', [{ key: 'k', value: Buffer.from('ü'), partition: 1 }]);
    assert.deepEqual(await balsa.records('t'), [{ partition: 1, offset: 0, key: 'k', value: 'ü' }]);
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
