// The rules of docs/reference/client-contract.md, in simulated time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Admin, Consumer, Producer, QueueConsumer, type ClientOptions } from '../src/index.js';
import { BROKERS, Network } from './network.js';

const PARTITION = { topic: 't', partition: 0 };
const NEW_LEADER = { endpoint: 'b:1', leaderEpoch: 2 };
const SINGLE_ADDRESS = { bootstrapServers: 'balancer:1', singleAddress: true };

/** Each returns an operation that needs a response from a broker. */
const ROLES = {
  async producer(options, bytes = 1) {
    const producer = new Producer(options);
    return () => producer.send({ ...PARTITION, value: Buffer.alloc(bytes) });
  },
  async transaction(options) {
    const producer = new Producer({ ...options, transactionalId: 'id' });
    await producer.initTransactions();
    return () => producer.transaction(() => {});
  },
  async consumer(options) {
    const consumer = new Consumer({ ...options, maxPollRecords: 10_000 });
    await consumer.assign([PARTITION]);
    consumer.seek(PARTITION, 0n);
    // The first poll may return prefetched records.
    return () => consumer.poll(Infinity).then(() => consumer.poll(Infinity));
  },
  async queue(options) {
    const queue = new QueueConsumer({ ...options, groupId: 'g', topic: 't' });
    return () => queue.receive({ waitMs: 100 });
  },
  async admin(options) {
    const admin = new Admin(options);
    return () => admin.deleteTopic('t');
  },
} satisfies Record<string, (options: ClientOptions) => Promise<() => Promise<unknown>>>;
type Role = keyof typeof ROLES;

async function warmUp(network: Network, role: Role, options: object = {}): Promise<() => Promise<unknown>> {
  network.recordBytes = 100_000;
  const operation = await network.within<() => Promise<unknown>>(
    1_000,
    ROLES[role]({ ...network.options, ...options }),
  );
  for (const _ of BROKERS) await network.within(1_000, operation());
  return operation;
}

for (const role of Object.keys(ROLES) as Role[]) {
  test(`${role}: other brokers forward to a leader that the client cannot reach`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role);
    network.silent.add('a:1');
    await network.within(4_000, operation().then(operation).then(operation));
  });

  for (const options of [{}, SINGLE_ADDRESS]) {
    const mode = options === SINGLE_ADDRESS ? 'with a single address' : 'with all brokers';

    test(`${role}: forgotten connections are replaced, ${mode}`, async (t) => {
      const network = new Network(t);
      const operation = await warmUp(network, role, options);
      network.forget();
      await network.within(4_000, operation());
    });

    test(`${role}: a broker that knows no leader is left, ${mode}`, async (t) => {
      const network = new Network(t);
      const operation = await warmUp(network, role, options);
      network.isolated.set('a:1', 'fails');
      [network.leader, network.balancedTo] = [NEW_LEADER, 'b:1'];
      await network.within(options === SINGLE_ADDRESS ? 5_000 : 1_000, operation());
    });
  }
}

for (const role of ['producer', 'transaction', 'consumer', 'queue'] as const) {
  test(`${role}: an overdue call is abandoned for a new leader`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role);
    network.isolated.set('a:1', 'hangs');
    const pending = operation();
    await network.run(3_000);
    network.leader = NEW_LEADER;
    await network.within(1_000, pending);
  });
}

for (const [role, method, attemptMs] of [
  ['producer', 'Produce', 1_500],
  ['transaction', 'EndTransaction', 1_500],
  ['consumer', 'Fetch', 2_000],
  ['queue', 'Receive', 3_100],
] as const) {
  // A stuck receive is cancelled, so only a longer timeout lets a slow broker respond.
  const timeouts = role === 'queue' ? [1, 2, 4, 8] : [1, 1, 1, 1];

  test(`${role}: calls get past a frozen broker behind a proxy`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role, SINGLE_ADDRESS);
    network.held = { [method]: 4, Check: 1 };
    await network.within(
      timeouts.reduce((ms, factor) => ms + factor * attemptMs + 500, 0),
      operation(),
    );
    assert.equal(network.held[method], 0);
  });

  test(`${role}: a slow broker behind a proxy gets more time`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role, SINGLE_ADDRESS);
    network.delaysMs = { [method]: 7_000 };
    await network.within(25_000, operation());
    const before = network.sent(method).length;
    await network.within(15_000, operation());
    assert.ok(network.sent(method).length - before <= 2);
  });

  test(`${role}: a broker that holds calls behind a load balancer is left`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role, SINGLE_ADDRESS);
    network.isolated.set('a:1', 'hangs');
    network.balancedTo = 'b:1';
    await network.within(8_000, operation());
  });
}

test('a connection that a load balancer has given to a frozen broker is replaced', async (t) => {
  const network = new Network(t);
  network.silent.add('a:1');
  const sent = (await ROLES.producer({ ...network.options, ...SINGLE_ADDRESS }))();
  await network.run(500);
  network.balancedTo = 'b:1';
  await network.within(2_500, sent);
});

test('a probe that reaches a frozen broker behind a proxy fails no call', async (t) => {
  const network = new Network(t);
  const send = await warmUp(network, 'producer', { ...SINGLE_ADDRESS, acks: 'leader' });
  [network.held, network.delaysMs] = [{ Check: 1 }, { Produce: 6_000 }];
  await network.within(6_500, send());
  assert.equal(network.sent('Produce').length, BROKERS.length + 1);
});

test('behind a proxy, a change waits for a round of probes, and is not repeated', async (t) => {
  const network = new Network(t);
  const change = await warmUp(network, 'admin', SINGLE_ADDRESS);
  network.held = { Check: 1, DeleteTopic: 1 };
  const failed = assert.rejects(change(), { reason: 'TIMEOUT', definitelyNotWritten: false });
  for (const held of [1, 0]) {
    await network.run(1_500);
    assert.equal(network.held.DeleteTopic, held);
  }
  await network.within(60_000, failed);
  assert.equal(network.sent('DeleteTopic').length, BROKERS.length + 1);
});

for (const [role, method] of [
  ['consumer', 'Fetch'],
  ['queue', 'Receive'],
] as const) {
  test(`${role}: a throttled call is repeated with a growing backoff`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role);
    network.throttled.add(method);
    const pending = operation();
    await network.run(10_000);
    assert.ok(network.sent(method).length < 30);
    network.throttled.clear();
    await network.within(2_000, pending);
  });
}

test('a throttled heartbeat is repeated with a growing backoff', async (t) => {
  const network = new Network(t);
  network.throttled.add('GroupHeartbeat');
  const consumer = new Consumer({ ...network.options, groupId: 'g' });
  await network.within(1_000, Promise.resolve(consumer.subscribe(['t'])));
  assert.deepEqual(await network.within(11_000, consumer.poll(10_000)), []);
  const heartbeats = network.sent('GroupHeartbeat').length;
  assert.ok(heartbeats >= 10 && heartbeats <= 20, `${heartbeats}`);
});

test('an overdue receive leaves a broker that the others call dead', async (t) => {
  const network = new Network(t);
  const receive = await warmUp(network, 'queue');
  network.isolated.set((network.dead = 'a:1'), 'hangs');
  await network.within(1_500, receive());
});

// The abandonment may fall anywhere between two probes.
for (const overdueMs of [2_000, 2_200, 2_400]) {
  test(`a broker is used again after a call that it held for ${overdueMs} ms was abandoned`, async (t) => {
    const network = new Network(t);
    const receive = await warmUp(network, 'queue');
    network.isolated.set('a:1', 'hangs');
    const pending = receive();
    await network.run(overdueMs);
    network.leader = NEW_LEADER;
    await network.within(1_000, pending);
    network.isolated.clear();
    network.isolated.set('b:1', 'fails').set('c:1', 'fails');
    await network.within(1_000, receive());
    assert.equal(network.sent('Receive').at(-1)!.broker, 'a:1');
  });
}

test('a write without idempotence is not abandoned for a new leader', async (t) => {
  const network = new Network(t);
  const send = await warmUp(network, 'producer', { acks: 'leader' });
  network.isolated.set('a:1', 'hangs');
  network.leader = NEW_LEADER;
  await assert.rejects(network.within(11_000, send()), { reason: 'TIMEOUT', definitelyNotWritten: false });
  await network.within(500, send());
});

test('records have a connection of their own, which is replaced alone', async (t) => {
  const network = new Network(t);
  const send = await warmUp(network, 'producer');
  network.forget('Produce');
  await network.within(3_500, send());
  const closed = [...network.sockets.values()].filter((socket) => socket.closed);
  assert.deepEqual(
    closed.map(({ methods }) => [...methods]),
    [['Produce', 'Check']],
  );
});

test('a pause of the client, or of all brokers, fails no call', async (t) => {
  const network = new Network(t);
  const send = await warmUp(network, 'producer', { acks: 'leader' });
  for (const broker of BROKERS) network.silent.add(broker);
  const sent = send();
  await network.run(6_000);
  network.pause(20_000);
  network.silent.clear();
  await network.within(500, sent);
});

test('a record of 1 MB crosses a link of 20 kB/s in both directions', async (t) => {
  const network = new Network(t);
  [network.bytesPerSecond, network.recordBytes] = [20_000, 1_000_000];
  const receive = await ROLES.queue(network.options);
  await network.within(55_000, receive());
  assert.equal(network.sent('Receive').length, 1);
  const send = await ROLES.producer({ ...network.options, ...SINGLE_ADDRESS }, 1_000_000);
  await network.within(100_000, send());
});

test('fetches and batches follow the rate of the link', async (t) => {
  const network = new Network(t);
  const poll = await network.within(1_000, ROLES.consumer(network.options));
  const producer = new Producer({ ...network.options, batchBytes: 1 << 20 });
  const value = Buffer.alloc((network.recordBytes = 10_000));
  const sizesAt = async (bytesPerSecond: number, records: number) => {
    network.bytesPerSecond = bytesPerSecond;
    await network.within(30_000, poll().then(poll).then(poll));
    for (let count = 0; count < records; count++) void producer.enqueue({ ...PARTITION, value });
    await network.within(30_000, producer.flush());
    return [network.sent('Fetch').at(-1)!.request.maxBytes, network.sent('Produce').at(-2)!.bytes];
  };
  for (const bytes of await sizesAt(50_000, 100)) assert.ok(bytes > 20_000 && bytes < 75_000, `${bytes}`);
  for (const bytes of await sizesAt(Infinity, 400)) assert.ok(bytes > 1_000_000, `${bytes}`);
});

test('a large fetch starts again when the link narrows', async (t) => {
  const network = new Network(t);
  const poll = await warmUp(network, 'consumer');
  network.bytesPerSecond = 100_000;
  await network.within(7_000, poll());
});

test('other brokers forward to a new leader without an address', async (t) => {
  const network = new Network(t);
  const [send, commit] = [await warmUp(network, 'producer'), await warmUp(network, 'transaction')];
  network.isolated.set('a:1', 'fails');
  network.leader = { endpoint: '', leaderEpoch: 2 };
  await network.within(2_000, Promise.all([send(), commit()]));
});

test('a write that waits for the transfer window has a definite outcome', async (t) => {
  const network = new Network(t);
  network.partitions = 2;
  network.bytesPerSecond = 20_000;
  const producer = new Producer({ ...network.options, ...SINGLE_ADDRESS });
  const outcomes = [false, true].map((definitelyNotWritten, partition) =>
    assert.rejects(producer.send({ topic: 't', partition, value: Buffer.alloc(200_000) }), {
      reason: 'CLOSED',
      definitelyNotWritten,
    }),
  );
  await network.run(2_000);
  await network.within(500, Promise.all([producer.close(0), ...outcomes]));
});

test('a queue consumer stays with a broker that delivers, but not for ever', async (t) => {
  const network = new Network(t);
  const receive = await warmUp(network, 'queue');
  const brokers = () => new Set(network.sent('Receive').map(({ broker }) => broker)).size;
  assert.equal(brokers(), 1);
  assert.equal(network.sent('Receive')[1]!.request.maxBytes >> 10, 97, 'a quarter of the window for locks of 2 s');
  await network.run(5_000);
  await network.within(500, receive());
  assert.equal(brokers(), 2);
  network.isolated.set('b:1', 'empty');
  await network.within(500, receive().then(receive));
  assert.equal(brokers(), 3);
});

for (const [role, subject] of [
  ['producer', 't-0'],
  ['consumer', 't-0'],
  ['queue', 'queue g on t'],
] as const) {
  test(`${role}: a lack of progress is logged every 30 s, and so is its end`, async (t) => {
    const network = new Network(t);
    const operation = await warmUp(network, role, { apiTimeoutMs: Infinity });
    await network.run(40_000);
    for (const broker of BROKERS) network.isolated.set(broker, 'fails');
    const pending = operation();
    await network.run(70_000);
    network.isolated.clear();
    await network.within(2_000, pending);
    const stall = (tens: number) =>
      `No progress on ${subject} for ${tens}. s; broker .:1, last error: NO_LEADER: no peers`;
    assert.match(
      network.warnings.join(),
      new RegExp(`^${stall(3)},${stall(6)},Progress on ${subject} resumed after (69|7.) s$`),
    );
  });
}
