// One Kafka broker behind a proxy, with those methods of the test kit's cluster that the tests need.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import kafkajs from 'kafkajs';

const HOST = '127.0.0.1';
const PRODUCE = 0;
const ERROR_CODES = { REQUEST_TIMED_OUT: 7, NOT_ENOUGH_REPLICAS: 19 };

async function listen(server) {
  await once(server.listen(0, HOST), 'listening');
  return server.address().port;
}

/** Calls `handle` with each whole request or response, including its length. */
function onFrame(socket, handle) {
  let bytes = Buffer.alloc(0);
  socket.on('data', (more) => {
    bytes = Buffer.concat([bytes, more]);
    while (!socket.destroyed && bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE()) {
      const end = 4 + bytes.readInt32BE();
      handle(bytes.subarray(0, end));
      bytes = bytes.subarray(end);
    }
  });
}

/** The position of the first partition's error code in a Produce response. */
function errorPosition(version, topic) {
  if (version < 9) return 22 + topic.length;
  return version < 13 ? 16 + topic.length : 31;
}

async function startBroker(advertisedPort) {
  const probes = [createServer(), createServer()];
  const [port, controllerPort] = await Promise.all(probes.map(listen));
  probes.forEach((probe) => probe.close());
  const config = join(process.env.KAFKA_DIRECTORY, 'kafka.properties');
  const options = {
    'process.roles': 'broker,controller',
    'node.id': 1,
    'controller.quorum.voters': `1@${HOST}:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    listeners: `PLAINTEXT://${HOST}:${port},CONTROLLER://${HOST}:${controllerPort}`,
    'advertised.listeners': `PLAINTEXT://${HOST}:${advertisedPort}`,
    'log.dirs': join(process.env.KAFKA_DIRECTORY, 'data'),
    'offsets.topic.replication.factor': 1,
    'offsets.topic.num.partitions': 1,
    'group.initial.rebalance.delay.ms': 0,
  };
  writeFileSync(config, Object.entries(options).map(([name, value]) => `${name}=${value}\n`).join(''));
  const java = process.env.JAVA_HOME ? join(process.env.JAVA_HOME, 'bin', 'java') : 'java';
  const jvm = ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-cp', readFileSync(process.env.KAFKA_CLASSPATH_FILE, 'utf8')];
  execFileSync(java, [...jvm, 'kafka.tools.StorageTool', 'format', '-t', 'A'.repeat(21) + 'g', '-c', config]);
  const broker = spawn(java, [...jvm, 'kafka.Kafka', config], { stdio: ['ignore', 'ignore', 'inherit'] });
  process.on('exit', () => broker.kill('SIGKILL'));
  return port;
}

export class KafkaCluster {
  #rule;
  #client;
  #admin;

  static async start() {
    const cluster = new KafkaCluster();
    const proxy = createServer();
    const proxyPort = await listen(proxy);
    const port = await startBroker(proxyPort);
    proxy.on('connection', (client) => cluster.#relay(client, connect(port, HOST)));
    cluster.kafka = `${HOST}:${proxyPort}`;
    cluster.#client = new kafkajs.Kafka({
      brokers: [cluster.kafka],
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { retries: 120, maxRetryTime: 1000 },
    });
    cluster.#admin = cluster.#client.admin();
    await cluster.#admin.connect();
    return cluster;
  }

  #relay(client, broker) {
    const close = () => [client, broker].forEach((socket) => socket.destroy());
    [client, broker].forEach((socket) => socket.setNoDelay().on('error', close).on('close', close));
    let hit;
    onFrame(client, (request) => {
      const rule = this.#rule;
      if (rule && request.readInt16BE(4) === PRODUCE) {
        if (--rule.times === 0) this.#rule = undefined;
        hit = { ...rule, version: request.readInt16BE(6), correlationId: request.readInt32BE(8) };
        // Kafka writes nothing if a batch fails its checksum.
        if (!rule.applied) request[request.lastIndexOf('o-')] ^= 1;
      }
      broker.write(request);
    });
    onFrame(broker, (response) => {
      if (response.readInt32BE(4) === hit?.correlationId) {
        if (!hit.error) return close();
        response.writeInt16BE(ERROR_CODES[hit.error], errorPosition(hit.version, hit.topic));
      }
      client.write(response);
    });
  }

  async #during(rule, action) {
    this.#rule = rule;
    const result = await action();
    assert.equal(this.#rule, undefined, 'the fault has hit too few requests');
    return result;
  }

  loseResponse(_, { topic }, action) {
    return this.#during({ topic, applied: true, times: 1 }, action);
  }

  error(_, error, { topic, applied, times = 1 }, action) {
    return this.#during({ topic, error, applied, times }, action);
  }

  async createTopic(topic, { partitions = 1 } = {}) {
    await this.#admin.createTopics({ topics: [{ topic, numPartitions: partitions }], waitForLeaders: false });
    // The broker leads the partitions a moment after they are created.
    for (;;) {
      try {
        return await this.#admin.fetchTopicOffsets(topic);
      } catch (error) {
        if (!error.retriable) throw error;
      }
    }
  }

  async produce(topic, values) {
    const producer = this.#client.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
    await producer.connect();
    await producer.send({ topic, messages: values.map((value) => ({ value })) });
    await producer.disconnect();
  }

  async records(topic) {
    const count = (await this.#admin.fetchTopicOffsets(topic)).reduce((sum, { high }) => sum + Number(high), 0);
    const consumer = this.#client.consumer({ groupId: `reader-${topic}`, maxWaitTimeInMs: 100 });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    const records = [];
    const { promise: complete, resolve } = Promise.withResolvers();
    await consumer.run({
      eachMessage: async ({ partition, message }) => {
        if (records.push({ partition, value: String(message.value) }) === count) resolve();
      },
    });
    await complete;
    await consumer.disconnect();
    return records.sort((a, b) => a.partition - b.partition);
  }
}
