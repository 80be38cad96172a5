// Translates the commands of the conformance suite into calls of the TypeScript client.
import { createInterface } from 'node:readline';
import {
  Admin,
  BalsaError,
  Consumer,
  EndOffsetMismatchError,
  Producer,
  QueueConsumer,
  Reject,
  RetryAfter,
} from 'balsa-client';
import type { Acl, ClientOptions, ConsumerRecord, Delivery, RebalanceListener, TopicPartition } from 'balsa-client';

/** A command or a part of one. ../../README.md lists the fields. */
type Json = Record<string, any>;

const admins = new Map<string, Admin>();
const producers = new Map<string, { client: Producer; results: Promise<Json>[] }>();
const consumers = new Map<
  string,
  { client: Consumer; listener: RebalanceListener; events: Json[]; commitsOnRevoke?: boolean }
>();
const queues = new Map<string, (command: Json) => Promise<unknown>>();

const decode = (text: string | null) => (text === null ? null : Buffer.from(text, 'base64'));
const encode = (bytes: Buffer | null) => bytes?.toString('base64') ?? null;
const target = ({ topic, partition }: Json): TopicPartition => ({ topic, partition });
const content = ({ key, value, headers, timestamp }: Json) => ({
  timestamp,
  key: decode(key),
  value: decode(value),
  headers: headers?.map(([key, value]: [string, string | null]) => ({ key, value: decode(value) })),
});
const consumed = (record: ConsumerRecord) => ({
  ...record,
  key: encode(record.key),
  value: encode(record.value),
  headers: record.headers.map(({ key, value }) => [key, encode(value)]),
});
const connection = (command: Json): ClientOptions => ({
  bootstrapServers: command.bootstrap,
  singleAddress: command.single_address,
  security: command.security && {
    caFile: command.security.ca_file,
    certificateFile: command.security.certificate_file,
    keyFile: command.security.key_file,
    user: command.security.user,
    password: command.security.password,
    tokenFile: command.security.token_file,
    tls: command.security.tls,
  },
});

const toAcl = ({ resource_type, resource_name, pattern_type, ...rest }: Json) =>
  ({ ...rest, resourceType: resource_type, resourceName: resource_name, patternType: pattern_type }) as Acl;
const fromAcl = ({ resourceType, resourceName, patternType, ...rest }: Acl): Json => ({
  ...rest,
  resource_type: resourceType,
  resource_name: resourceName,
  pattern_type: patternType,
});

function failure(error: unknown): Json {
  const end_offset = error instanceof EndOffsetMismatchError ? error.endOffset : undefined;
  return error instanceof BalsaError
    ? {
        error: {
          reason: error.reason,
          message: error.message,
          definitely_not_written: error.definitelyNotWritten,
          end_offset,
        },
      }
    : { error: { reason: 'CLIENT_ERROR', message: String(error), definitely_not_written: false } };
}

function createConsumer(command: Json): void {
  const client = new Consumer({
    ...connection(command),
    groupId: command.group,
    autoCommit: false,
    autoOffsetReset: command.auto_offset_reset,
    isolationLevel: command.isolation_level,
    clientRack: command.client_rack,
    sessionTimeoutMs: command.session_timeout_ms,
    heartbeatIntervalMs: command.heartbeat_interval_ms,
  });
  const events: Json[] = [];
  const log = (type: string, partitions: TopicPartition[]) =>
    void events.push({ type, partitions: partitions.map(({ topic, partition }) => [topic, partition]) });
  const listener: RebalanceListener = {
    onAssigned: (partitions) => log('assigned', partitions),
    onLost: (partitions) => log('lost', partitions),
    async onRevoked(partitions) {
      log('revoked', partitions);
      if (command.commit_on_revoke) await client.commit();
    },
  };
  consumers.set(command.id, { client, listener, events, commitsOnRevoke: command.commit_on_revoke });
}

function createQueue(options: Json): (command: Json) => Promise<unknown> {
  const client = new QueueConsumer({
    ...connection(options),
    groupId: options.group,
    topic: options.topic,
    start: 'earliest',
  });
  const started: [string, number][] = [];
  const lost: string[] = [];
  const stop = new AbortController();
  let unblock: () => void;
  const unblocked = new Promise<void>((resolve) => (unblock = resolve));
  let worker: Promise<void>;
  async function handle({ record, deliveryCount }: Delivery): Promise<void> {
    const value = String(record.value);
    started.push([value, deliveryCount]);
    if (value === 'fail') throw new Error('it failed');
    if (value === 'reject') throw new Reject('it is invalid');
    if (value === 'retry') throw new RetryAfter(3_600_000, 'it is early');
    if (value === 'block') await unblocked;
    if (value === 'slow') await new Promise((resolve) => setTimeout(resolve, 200));
    if (value === 'crash') process.exit(1);
    if (value === 'unusual') throw '€'.repeat(500);
    if (value === 'unprintable') throw Object.create(null);
  }
  return async (command) => {
    switch (command.op) {
      case 'receive':
        return (await client.receive({ maxRecords: command.max_records, waitMs: command.wait_ms })).map(
          ({ record, receipt, deliveryCount }) => ({ ...consumed(record), receipt, delivery_count: deliveryCount }),
        );
      case 'acknowledge': {
        const acknowledgements = command.acknowledgements.map(([receipt, type, reason]: string[]) => ({
          receipt,
          type,
          reason,
        }));
        return (await client.acknowledgeAll(acknowledgements)).map((error) => error?.reason);
      }
      case 'work':
        worker = client.work(handle, {
          concurrency: command.concurrency,
          signal: stop.signal,
          onLockLost: (_, error) => lost.push(error.reason),
        });
        // await_worker reports the error.
        return void worker.catch(() => {});
      case 'progress':
        return { started, lost };
      case 'unblock':
        return unblock();
      case 'stop_worker':
        return stop.abort();
      case 'await_worker':
        return worker;
      case 'close':
        return client.close();
      default:
        throw new Error(`Unknown op ${command.op}`);
    }
  };
}

async function execute(command: Json): Promise<unknown> {
  const { id, topic } = command;
  const [admin, producer, consumer] = [admins.get(id)!, producers.get(id)!, consumers.get(id)!];
  if (queues.has(id)) return queues.get(id)!(command);
  switch (command.op) {
    case 'queue':
      return void queues.set(id, createQueue(command));
    case 'admin':
      return void admins.set(id, new Admin(connection(command)));
    case 'create_topic':
      return void (await admin.createTopic(topic, { partitions: command.partitions, configs: command.configs }));
    case 'delete_topic':
      return admin.deleteTopic(topic);
    case 'add_partitions':
      return admin.addPartitions(topic, command.partitions);
    case 'list_topics':
      return admin.listTopics();
    case 'describe_topic':
      return { partitions: (await admin.describeTopic(topic)).partitions.length };
    case 'end_offset':
      return admin.listOffset(target(command), 'latest');
    case 'group_offsets':
      return (await admin.groupOffsets(command.group)).map(({ topic, partition, offset }) => [
        topic,
        partition,
        offset,
      ]);
    case 'list_transactions':
      return (await admin.listTransactions()).map(({ transactionalId }) => transactionalId);
    case 'describe_transaction': {
      const { state, partitions } = await admin.describeTransaction(command.transactional_id);
      return { open: state === 'ONGOING', partitions: partitions.map(({ topic, partition }) => [topic, partition]) };
    }
    case 'abort_transaction':
      return void (await (admin
        ? admin.abortTransaction(command.transactional_id)
        : producer.client.abortTransaction()));
    case 'principal':
      return admin.principal();
    case 'set_user':
      return admin.setUser(command.user, command.password);
    case 'delete_user':
      return admin.deleteUser(command.user);
    case 'list_users':
      return admin.listUsers();
    case 'create_acls':
      return admin.createAcls(command.acls.map(toAcl));
    case 'delete_acls':
      return admin.deleteAcls(command.acls.map(toAcl));
    case 'list_acls':
      return (await admin.listAcls(command.principal)).map(fromAcl);
    case 'set_quota':
      return admin.setQuota(command.principal, {
        produceBytesPerSecond: command.produce,
        fetchBytesPerSecond: command.fetch,
      });
    case 'list_quotas':
      return Object.fromEntries(
        [...(await admin.listQuotas())].map(([principal, quota]) => [
          principal,
          [quota.produceBytesPerSecond, quota.fetchBytesPerSecond],
        ]),
      );
    case 'producer': {
      const options = {
        ...connection(command),
        lingerMs: command.linger_ms,
        deliveryTimeoutMs: command.delivery_timeout_ms,
        transactionalId: command.transactional_id,
        transactionTimeoutMs: command.transaction_timeout_ms,
      };
      return void producers.set(id, { client: new Producer(options), results: [] });
    }
    case 'send':
      for (const record of command.records) {
        const sent = producer.client.send({ ...target(record), ...content(record) });
        producer.results.push(sent.then(({ partition, offset }) => ({ partition, offset }), failure));
      }
      return null;
    case 'flush':
      await producer.client.flush();
      return Promise.all(producer.results.splice(0));
    case 'append': {
      const records = command.records.map(content);
      const end = await producer.client.append(topic, command.partition, records, BigInt(command.expected_end_offset));
      return end - BigInt(records.length);
    }
    case 'init_transactions':
      return producer.client.initTransactions();
    case 'begin_transaction':
      return void producer.client.beginTransaction();
    case 'send_offsets':
      return producer.client.sendOffsets(consumers.get(command.consumer)!.client.groupOffsets());
    case 'commit_transaction':
      return producer.client.commitTransaction();
    case 'write_transaction': {
      const records = command.records.map((record: Json) => ({ ...target(record), value: decode(record.value) }));
      const offsets = command.offsets.map(([topic, partition, offset, expected]: any[]) => ({
        topic,
        partition,
        offset: BigInt(offset),
        expected: expected === null ? null : BigInt(expected),
      }));
      const written = await producer.client.writeTransaction(BigInt(command.sequence), records, {
        groupId: command.group,
        offsets,
      });
      return written.map(({ partition, offset }) => [partition, offset]);
    }
    case 'consumer':
      return createConsumer(command);
    case 'subscribe':
      return consumer.client.subscribe(command.topics, consumer.listener);
    case 'assign':
      return consumer.client.assign(
        command.partitions.map(([topic, partition]: [string, number]) => ({ topic, partition })),
      );
    case 'seek':
      return consumer.client.seek(target(command), BigInt(command.offset));
    case 'position':
      return consumer.client.position(target(command));
    case 'poll': {
      const records = (await consumer.client.poll(command.timeout_ms)).map(consumed);
      return { records, events: consumer.events.splice(0) };
    }
    case 'commit':
      return consumer.client.commit();
    case 'close':
      // A commit in the callback of close would exclude the last poll.
      if (consumer?.commitsOnRevoke) await consumer.client.commit();
      for (const clients of [admins, producers, consumers]) clients.delete(id);
      return (admin ?? producer?.client ?? consumer.client).close();
    default:
      throw new Error(`Unknown op ${command.op}`);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const reply = await execute(JSON.parse(line)).then((result) => ({ ok: result ?? null }), failure);
  console.log(JSON.stringify(reply, (_, value) => (typeof value === 'bigint' ? Number(value) : value)));
}
process.exit();
