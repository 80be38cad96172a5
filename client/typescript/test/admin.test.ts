import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TopicService } from '../src/gen/balsa/v1/topic_pb.js';
import { Admin } from '../src/index.js';
import { CONNECTION_LOST, Fixture } from './support.js';

test('topic options, time lookups and groups', async (t) => {
  const fixture = await Fixture.start(t, { configs: { 'retention.bytes': '1000000000' } });
  const { admin, topic, first } = fixture;
  await admin.alterTopic(topic, { 'retention.ms': '-1', 'retention.bytes': null });
  const { configs } = await admin.describeTopic(topic);
  assert.deepEqual([configs['retention.ms'], configs['retention.bytes']], ['-1', '-1']);

  await assert.rejects(admin.createTopic(`${topic}-2`, { configs: { 'retention.mss': '1' } }), /retention\.ms\b/);

  const producer = fixture.producer();
  const start = Date.now();
  await Promise.all([0, 10, 20].map((delay) => producer.send({ topic, value: '', timestamp: start + delay })));
  assert.equal(await admin.listOffset(first, new Date(start + 5)), 1n);
  assert.equal(await admin.listOffset(first, new Date(start + 21)), -1n);

  await fixture.consumer().commit([{ ...first, offset: 1n }]);
  assert.ok((await admin.listGroups()).includes(topic));
  await admin.deleteGroup(topic);
  assert.deepEqual(await admin.groupOffsets(topic), []);
});

test('a change with an unknown outcome is not repeated', async (t) => {
  const fixture = await Fixture.start(t);
  const admin = new Admin(fixture.options);
  t.after(() => admin.close());
  await assert.rejects(admin.createTopic(fixture.topic), { reason: 'TOPIC_EXISTS', definitelyNotWritten: true });
  fixture.intercept(TopicService.method.deleteTopic, (_, forward) =>
    forward().then(() => Promise.reject(CONNECTION_LOST)),
  );
  await assert.rejects(admin.deleteTopic(fixture.topic), { reason: 'NETWORK', definitelyNotWritten: false });
});

test('invalid security options and ACLs are rejected before any request', async () => {
  const create = (security: object) => () => new Admin({ bootstrapServers: 'localhost:1', security });
  assert.throws(create({ username: 'a' }), /username is not an option.*user/);
  assert.throws(create({ user: 'a' }), /both user and password/);
  assert.throws(create({ user: 'a', password: 'b', token: 'c' }), /only one of/);
  assert.throws(create({ caFile: 'missing.pem' }), /Cannot read missing.pem/);
  assert.throws(create({ caFile: 'package.json' }), /holds no PEM certificate/);

  const admin = create({ token: () => Promise.reject(new Error('issuer is down')) })();
  await assert.rejects(admin.listTopics(), { reason: 'CREDENTIALS_MISSING', message: /issuer is down/ });
  const acl = { principal: 'User:a', operation: 'READ', resourceType: 'TOPIC' } as const;
  await assert.rejects(admin.deleteAcls([acl]), /resourceName/);
  await admin.close();
});
