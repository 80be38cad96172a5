// Cancels calls that would wait forever. A call that ignores its signal, or a timer left behind, keeps this process alive.
import { setImmediate } from 'node:timers/promises';
import { Admin, Consumer, Producer, type Cancellable } from '../src/index.js';
import { cancel, NO_EFFECT } from './support.js';

const options = { bootstrapServers: '127.0.0.1:1', apiTimeoutMs: Infinity, requestTimeoutMs: 3_600_000 };
await using admin = new Admin(options);
await using tokenless = new Admin({ ...options, security: { token: () => new Promise(() => {}) } });
await using producer = new Producer({ ...options, maxBlockMs: Infinity });
await using transactional = new Producer({ ...options, transactionalId: 'id' });
await using consumer = new Consumer({ ...options, groupId: 'g' });
const partition = { topic: 't', partition: 0 };
const record = { ...partition, value: '' };

// The type makes the compiler ask for every new method.
const adminArguments: Record<Exclude<keyof Admin, 'close' | symbol>, unknown[]> = {
  createTopic: ['t'],
  describeTopic: ['t'],
  listTopics: [],
  alterTopic: ['t', {}],
  addPartitions: ['t', 2],
  deleteTopic: ['t'],
  deleteRecords: [partition, 0n],
  listOffset: [partition, 'latest', undefined],
  listGroups: [],
  describeGroup: ['g'],
  groupOffsets: ['g'],
  groupLag: ['g'],
  deleteGroup: ['g'],
  listTransactions: [],
  describeTransaction: ['id'],
  abortTransaction: ['id'],
  principal: [],
  setUser: ['u', 'p'],
  deleteUser: ['u'],
  listUsers: [],
  createAcls: [[]],
  deleteAcls: [[]],
  listAcls: [undefined],
  setQuota: ['User:u', {}],
  listQuotas: [],
};
const calls: ((options: Cancellable) => Promise<unknown>)[] = [
  ...Object.entries(adminArguments).map(
    ([name, values]) =>
      (options: Cancellable) =>
        Reflect.get(admin, name).call(admin, ...values, options),
  ),
  (options) => tokenless.listTopics(options),
  (options) => producer.send(record, options),
  (options) => producer.enqueue(record, options),
  (options) => producer.enqueue(record, () => {}, options),
  (options) => producer.append('t', 0, [{ value: '' }], 0n, options),
  (options) => transactional.initTransactions(options),
  (options) => transactional.writeTransaction(1n, [record], undefined, options),
  (options) => consumer.subscribe(['t'], options),
  (options) => consumer.assign([partition], options),
];
for (const call of calls) await cancel(call, setImmediate(), { ...NO_EFFECT, fatal: false });
