import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Admin, Consumer, Producer } from '../src/index.js';

test('unknown options and fields are rejected before any request, with a suggestion', async () => {
  const options: any = { bootstrapServers: '127.0.0.1:1', apiTimeoutMs: 0 };
  // JavaScript callers have no compiler.
  await using admin: any = new Admin(options);
  await using producer: any = new Producer({ ...options, maxBlockMs: 0 });
  await using transactional: any = new Producer({ ...options, transactionalId: 'id' });
  await using consumer: any = new Consumer({ ...options, groupId: 'g' });
  const record = { topic: 't', value: '' };
  const offset = { topic: 't', partition: 0, offset: 1n };
  const { signal } = new AbortController();
  const cases: [() => unknown, RegExp][] = [
    [() => new Producer({ ...options, 'linger.ms': 1 }), /mean lingerMs\?/],
    [() => new Producer({ ...options, compression: 'gzip' }), /compression is not an option. Known: /],
    [() => new Consumer({ ...options, enableAutoCommit: false }), /mean autoCommit\?/],
    [() => new Consumer({ ...options, autoCommit: 'false' }), /autoCommit must be of type boolean/],
    [() => new Admin({ ...options, security: { username: 'a' } }), /mean user\?/],
    [() => admin.createTopic('t', { numPartitions: 6 }), /numPartitions is not an option. Did you mean partitions\?/],
    [() => admin.createTopic('t', 6), /Expected an object { partitions.*not number/],
    [() => admin.createTopic('t', { configs: [] }), /configs must be of type object/],
    [() => admin.listTopics({ abortSignal: signal }), /mean signal\?/],
    [() => admin.listTopics(signal), /Expected an object { signal }/],
    [() => admin.listTopics({ signal: new AbortController() }), /must be of type AbortSignal/],
    [() => admin.listAcls({ signal }), /principal must be of type string/],
    [() => admin.deleteRecords({ topic: 't', partitionId: 3 }, 1n), /partition must be an integer/],
    [() => admin.createAcls([{ principal: 'User:a', permissionType: 'DENY' }]), /mean permission\?/],
    [() => admin.setQuota('User:a', { produceBytesPerSec: 1 }), /mean produceBytesPerSecond\?/],
    [() => producer.send({ ...record, partiton: 1 }), /not a field of a record. Did you mean partition\?/],
    [() => producer.send({ ...record, headers: { a: 'b' } }), /headers must be of type array/],
    [() => producer.enqueue({ ...record, headers: [{ key: 'a', val: 'b' }] }), /mean value\?/],
    [() => producer.append('t', 0, [record], 0n), /topic is not a field/],
    [() => producer.append('t', 0, [{ value: '' }]), /expectedEndOffset must be a bigint/],
    [() => producer.close({ timeoutMs: 1 }), /timeoutMs is not an option/],
    [() => transactional.writeTransaction(1n, [{ ...record, keys: 'k' }]), /mean key\?/],
    [() => transactional.writeTransaction(1n, [], { group: 'g', offsets: [] }), /mean groupId\?/],
    [() => transactional.writeTransaction(1n, [], { offsets: [{ ...offset, expect: 0n }] }), /mean expected\?/],
    [() => consumer.subscribe({ pattern: 't', fromBeginning: true }), /fromBeginning is not an option/],
    [() => consumer.subscribe(['t'], { onRevoke() {} }), /mean onRevoked\?/],
    [() => consumer.assign([offset]), /offset is not a field of a partition/],
    [() => consumer.seek({ topic: 't' }, 0n), /partition must be an integer/],
    [() => consumer.commit([{ ...offset, metadata: '' }]), /metadata is not a field of an offset/],
    [() => consumer.commit(offset), /topic is not an option/],
    [() => consumer.records({ singal: signal }), /mean signal\?/],
  ];
  for (const [call, message] of cases) await assert.rejects(async () => call(), message, String(call));

  class Listener {
    revocations = 0;
    onRevoked = () => this.revocations++;
  }
  await assert.rejects(consumer.subscribe(['t'], new Listener()), { reason: 'TIMEOUT' });
});
