// Each row of the table in docs/guides/kafka-clients.md has a test of its behavior, and one of its safe use.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, test } from 'node:test';
import * as platformatic from '@platformatic/kafka';
import { withBalsa } from 'balsa-test';
import kafkaTs from 'kafka-ts';
import kafkajs from 'kafkajs';
import kafkajsStream from 'kafkajs-stream';
import { KafkaCluster } from './kafka.mjs';

const kafka = process.env.CLUSTER === 'kafka' ? await KafkaCluster.start() : undefined;
let topics = 0;

const orders = (...numbers) => numbers.map((number) => `o-${number}`);
const together = (send, values) => Promise.all(values.map((value) => send(value)));

async function inTurn(send, values) {
  for (const value of values) await send(value);
}

/**
 * Runs `body` on a new topic. `log` is what the topic must then hold, partition by partition, and `kinds` are the
 * findings that the test kit must report, with `remedy` if given. `body` returns the expectations for the verdict.
 */
function scenario(name, { partitions = 1, log, kinds = [], remedy, replicated = false }, body) {
  const topic = `orders-${++topics}`;
  const run = async (cluster, context) => {
    await cluster.createTopic(topic, { partitions });
    const brokers = cluster.kafka.split(',');
    const expectations = await body({ cluster, brokers, topic, after: (close) => context.after(close) });
    if (log) assert.deepEqual((await cluster.records(topic)).map(({ value }) => value), log);
    if (kafka) return;
    const { findings, report } = await cluster.verdict(expectations);
    assert.deepEqual([...new Set(findings.map(({ kind }) => kind))].sort(), kinds, report);
    if (remedy) assert.match(findings[0].remedy, remedy);
  };
  const skip = kafka && replicated && 'needs several brokers';
  test(name, { skip }, kafka ? (context) => run(kafka, context) : withBalsa(run));
}

/** Stops a consumer after its first record, and starts it again. A last record arrives once it is running. */
function restart(name, expected, kinds, consumeUntil) {
  scenario(name, { kinds }, async (setup) => {
    const { cluster, topic } = setup;
    await cluster.produce(topic, orders(1, 2, 3));
    const processed = await consumeUntil(setup, 'o-1', async () => {});
    processed.push(...(await consumeUntil(setup, 'o-4', () => cluster.produce(topic, orders(4)))));
    assert.deepEqual(processed, expected);
    return { processed };
  });
}

const kafkajsClient = (brokers) =>
  new kafkajs.Kafka({ brokers, connectionTimeout: 10_000, logLevel: kafkajs.logLevel.NOTHING });

describe('kafkajs', () => {
  async function producerOf({ brokers, after }, retry) {
    const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
    const options = { idempotent: true, maxInFlightRequests: 1, createPartitioner, retry };
    const producer = kafkajsClient(brokers).producer(options);
    await producer.connect();
    after(() => producer.disconnect());
    return producer;
  }

  const lostResponse = (sendAll, values, fields) => async (setup) => {
    const { cluster, topic } = setup;
    const producer = await producerOf(setup);
    const send = (value) => producer.send({ topic, messages: [{ value, ...fields }] });
    await cluster.loseResponse('produce', { topic }, () => sendAll(send, values));
    return { sent: values };
  };

  const kinds = ['duplicated', 'lost'];
  // kafkajs sends the second of two concurrent records first.
  scenario('concurrent sends lose one record and double another', { log: orders(2, 2), kinds },
    lostResponse(together, orders(1, 2)));
  scenario('safe: one send at a time', { log: orders(1, 2) }, lostResponse(inTurn, orders(1, 2)));

  scenario('without a key, one record is doubled and the next lost', { partitions: 2, log: orders(1, 1), kinds },
    lostResponse(inTurn, orders(1, 2)));
  scenario('safe: with a key', { partitions: 2, log: orders(1, 2) },
    lostResponse(inTurn, orders(1, 2), { key: 'k' }));

  const givesUp = (replacesProducer) => async (setup) => {
    const { cluster, topic } = setup;
    let producer = await producerOf(setup, { initialRetryTime: 10 });
    const send = (value) => producer.send({ topic, messages: [{ value }] });
    await cluster.error('produce', 'REQUEST_TIMED_OUT', { topic, applied: true, times: 6 }, () =>
      assert.rejects(send('o-1'), { name: 'KafkaJSNumberOfRetriesExceeded' }));
    if (replacesProducer) producer = await producerOf(setup);
    await send('o-2');
    return { sent: orders(2) };
  };

  scenario('the record after a failed send is lost', { log: orders(1), kinds: ['lost'] }, givesUp(false));
  scenario('safe: a new producer after a failed send', { log: orders(1, 2) }, givesUp(true));

  const leaderMoves = (sendAll) => async (setup) => {
    const { cluster, topic } = setup;
    const producer = await producerOf(setup);
    const send = (messages) => producer.send({ topic, messages });
    await cluster.moveLeader(topic, { partition: 0, to: 1 });
    await cluster.moveLeader(topic, { partition: 1, to: 2 });
    await send([{ partition: 0, value: 'o-1' }]);
    await cluster.moveLeader(topic, { partition: 1, to: 1 });
    await sendAll(send, [{ partition: 0, value: 'o-2' }, { partition: 1, value: 'o-3' }]);
    return { sent: orders(1, 2, 3) };
  };

  const twoLeaders = { partitions: 2, replicated: true };
  scenario('a send to two brokers loses a record if a leader moves',
    { ...twoLeaders, log: orders(1, 2), kinds: ['send_error_ignored'], remedy: /one partition per send/ },
    leaderMoves((send, messages) => send(messages)));
  scenario('safe: one partition per send', { ...twoLeaders, log: orders(1, 2, 3) },
    leaderMoves((send, messages) => inTurn(send, messages.map((message) => [message]))));
});

describe('@platformatic/kafka', () => {
  function senderOf({ brokers, topic, after }, options, sendOptions) {
    const serializers = platformatic.stringSerializers;
    const producer = new platformatic.Producer({ clientId: 'shop', bootstrapBrokers: brokers, serializers, ...options });
    after(() => producer.close());
    return (value) => producer.send({ messages: [{ topic, key: 'k', value }], ...sendOptions });
  }

  const failsOnce = (error, applied, sendAll, values) => async (setup) => {
    const send = senderOf(setup, { idempotent: true, retryDelay: 3000 });
    await send('o-0');
    await setup.cluster.error('produce', error, { topic: setup.topic, applied }, () => sendAll(send, values));
    return { sent: values };
  };

  scenario('a retriable error reorders concurrent sends', { log: orders(0, 2, 1), kinds: ['reordered'] },
    failsOnce('NOT_ENOUGH_REPLICAS', false, together, orders(1, 2)));
  scenario('safe: one send at a time keeps the order', { log: orders(0, 1, 2) },
    failsOnce('NOT_ENOUGH_REPLICAS', false, inTurn, orders(1, 2)));

  const rememberedBatches = kafka ? 5 : 20;
  const many = Array.from({ length: rememberedBatches + 1 }, (_, index) => `o-${index + 1}`);
  scenario('a retry after many later sends doubles a record',
    { log: ['o-0', ...many, 'o-1'], kinds: ['duplicated', 'reordered'] },
    failsOnce('REQUEST_TIMED_OUT', true, together, many));
  scenario('safe: one send at a time doubles none', { log: ['o-0', ...many] },
    failsOnce('REQUEST_TIMED_OUT', true, inTurn, many));

  const failover = (options, sendOptions) => async (setup) => {
    await setup.cluster.loseUnreplicated(setup.topic, () => senderOf(setup, options, sendOptions)('o-1'));
    return { sent: orders(1) };
  };

  scenario('acks of the constructor is ignored', { replicated: true, log: [], kinds: ['lost'] },
    failover({ acks: -1 }));
  scenario('safe: acks of send', { replicated: true, log: orders(1) }, failover({}, { acks: -1 }));
  scenario('safe: idempotent', { replicated: true, log: orders(1) }, failover({ idempotent: true }));

  const consumer = (optionsFor) => async ({ brokers, topic }, last, running) => {
    const client = new platformatic.Consumer({
      clientId: 'billing',
      groupId: topic,
      bootstrapBrokers: brokers,
      deserializers: platformatic.stringDeserializers,
      maxWaitTime: 100,
      retries: 10,
    });
    const stream = await client.consume({ topics: [topic], fallbackMode: 'earliest', ...optionsFor(last) });
    const processed = [];
    const read = async () => {
      for await (const message of stream.iterator({ destroyOnReturn: false })) {
        processed.push(message.value);
        await message.commit();
        if (message.value === last) break;
      }
    };
    await Promise.all([once(stream, 'fetch').then(running), read()]);
    await client.close(true);
    return processed;
  };

  const safe = { mode: 'committed', autocommit: false };
  restart('automatic commits skip buffered records', orders(1, 4), ['committed_unprocessed'],
    consumer(() => ({ mode: 'committed' })));
  // The first run needs the mode, or it would not even read the first record.
  restart('the default mode ignores committed offsets', orders(1, 4), ['committed_unprocessed'],
    consumer((last) => (last === 'o-1' ? safe : { autocommit: false })));
  restart('safe: the committed mode, and a commit after each record', orders(1, 2, 3, 4), [], consumer(() => safe));
});

describe('kafkajs-stream', () => {
  const configOf = (topic) => ({ groupId: topic, maxWaitTimeInMs: 100 });

  restart('automatic commits skip buffered records', orders(1, 4), ['committed_unprocessed'],
    async ({ brokers, topic }, last, running) => {
      const options = { config: configOf(topic), topics: [{ topic, fromBeginning: true }] };
      const stream = new kafkajsStream.ConsumerObjectStream(kafkajsClient(brokers), options);
      const processed = [];
      await running();
      for await (const { value } of stream.iterator({ destroyOnReturn: false })) {
        processed.push(String(value));
        if (String(value) === last) break;
      }
      await stream.consumer.disconnect();
      return processed;
    });

  restart('safe: eachMessage of kafkajs', orders(1, 2, 3, 4), [], async ({ brokers, topic }, last, running) => {
    const consumer = kafkajsClient(brokers).consumer(configOf(topic));
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    const processed = [];
    const { promise: done, resolve } = Promise.withResolvers();
    await running();
    await consumer.run({
      eachMessage: async ({ message, pause }) => {
        processed.push(String(message.value));
        if (String(message.value) !== last) return;
        pause();
        resolve();
      },
    });
    await done;
    await consumer.disconnect();
    return processed;
  });
});

describe('kafka-ts', () => {
  const failsOnce = (error, applied, sendsAgain) => async ({ cluster, brokers, topic, after }) => {
    const bootstrapServers = brokers.map((address) => address.split(':')).map(([host, port]) => ({ host, port: +port }));
    const producer = kafkaTs.createKafkaClient({ clientId: 'shop', bootstrapServers }).createProducer({ maxRetries: 100 });
    after(() => producer.close());
    const send = (value) => producer.send([{ topic, value }]);
    await send('o-0');
    await cluster.error('produce', error, { topic, applied }, () => assert.rejects(send('o-1'), new RegExp(error)));
    if (sendsAgain) await send('o-1');
  };

  for (const error of ['NOT_ENOUGH_REPLICAS', 'REQUEST_TIMED_OUT']) {
    scenario(`${error} is not retried`, { log: orders(0), kinds: ['send_error_ignored'] },
      failsOnce(error, false, false));
    scenario(`safe: the application sends again after ${error}`, { log: orders(0, 1) }, failsOnce(error, false, true));
  }
  scenario('that doubles a record which had been written', { log: orders(0, 1, 1), kinds: ['duplicated'] },
    failsOnce('REQUEST_TIMED_OUT', true, true));
});
