// Runs in order against one cluster, which ./check starts.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { after, afterEach, test } from 'node:test';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';

const { BALSA, BALSA_STATE, CHROMIUM, PORT, SCREENSHOTS } = process.env;
const MARKUP = '<b id="injected">bold</b>';
const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };
const origin = (broker) => `http://127.0.0.1:${Number(PORT) + 199 + broker}`;
const balsa = (command, env) => promisify(execFile)(BALSA, command.split(' '), { env: { ...process.env, ...env } });

const browser = await chromium.launch({
  executablePath: CHROMIUM,
  args: ['--no-proxy-server', '--host-resolver-rules=MAP *.example 127.0.0.1'],
});
const page = await browser.newPage({ viewport: DESKTOP });
page.setDefaultTimeout(90_000);
page.on('dialog', (dialog) => dialog.accept());

// Policy violations are logged as errors. So are failed requests, which some tests cause.
const errors = [];
function collectErrors(from) {
  from.on('pageerror', (error) => errors.push(error.stack));
  from.on(
    'console',
    (log) => log.type() === 'error' && !/^Failed to load resource/.test(log.text()) && errors.push(log.text()),
  );
}
collectErrors(page);
afterEach(() => assert.deepEqual(errors.splice(0), []));

const clients = [];
let load;
let victim;
after(async () => {
  clearInterval(load);
  clients.forEach((client) => client.kill('SIGKILL'));
  await browser.close();
});

function startClient(command) {
  const client = spawn(BALSA, command.split(' '), { stdio: ['pipe', 'ignore', 'inherit'] });
  clients.push(client);
  return client;
}

const open = (hash) => page.goto(`${origin(1)}/#/${hash}`);
const region = (name) => page.getByRole('region', { name, exact: true });
const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click();
const fill = (label, text) => page.getByLabel(label, { exact: true }).fill(text);
const choose = (name, value) => page.getByRole('combobox', { name, exact: true }).selectOption(value);
const row = (hasText) => page.getByRole('row').filter({ hasText });
const offsets = () => page.locator('tr.record td:first-child').allTextContents();
const tiles = (broker) =>
  region(`Broker ${broker}`)
    .locator('canvas')
    .evaluate((canvas) => canvas.toDataURL());
const awaitFirstOffset = (offset) =>
  page.locator(`tr.record:first-child td:first-child button:text-is("${offset}")`).waitFor();

async function see(text, scope = page) {
  try {
    await scope.getByText(text).first().waitFor();
  } catch (cause) {
    throw new Error(`${text} did not appear in:\n${await (scope.page?.() ?? scope).locator('body').innerText()}`, {
      cause,
    });
  }
}

async function call(method, request) {
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify(request, (name, value) =>
    value?.type === 'Buffer' ? Buffer.from(value.data).toString('base64') : value,
  );
  const response = await fetch(`${origin(1)}/balsa.v1.${method}`, {
    method: 'POST',
    headers,
    body,
  });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return JSON.parse(text);
}

const produceRequest = (record, topic = 'samples', partition = 0) => ({
  writes: [
    {
      target: { topic, partition },
      records: { records: [{ ...record, hasKey: 'key' in record, nullValue: !record.value }] },
    },
  ],
});

/** Resolves to the offset. The first write to a topic may precede its leader. */
async function produce(record, topic, partition) {
  for (;;) {
    const [{ appended, error }] = (await call('ProduceService/Produce', produceRequest(record, topic, partition)))
      .results;
    if (appended) return appended.baseOffset;
    assert.ok(error.definitelyNotWritten && /^NOT?_LEADER$/.test(error.reason), error.message);
  }
}

const getCluster = () => call('ClusterService/GetCluster', { includePartitions: true });

/** Resolves `route` to the page's next call of the method, which then waits. */
async function holdNext(method) {
  let hold;
  const route = new Promise((resolve) => (hold = resolve));
  await page.route(`**/${method}`, hold, { times: 1 });
  return { route };
}

async function screenshot(name, shown = page) {
  if (!SCREENSHOTS) return;
  await shown.locator('.spinner').first().waitFor({ state: 'detached' });
  for (const variant of ['phone', 'dark', 'light']) {
    await shown.setViewportSize(variant === 'phone' ? PHONE : DESKTOP);
    await shown.emulateMedia({ colorScheme: variant === 'dark' ? 'dark' : 'light' });
    await shown.evaluate(() => new Promise(requestAnimationFrame));
    await shown.screenshot({ path: `${SCREENSHOTS}/${name}-${variant}.png`, fullPage: true });
  }
}

test('a new cluster shows empty states', async () => {
  await open('');
  await see('The cluster is healthy');
  await see('No topics yet');
  await screenshot('empty');
  for (const [hash, text] of [
    ['groups', 'No consumer groups'],
    ['queues', 'No queues'],
    ['transactions', 'No transactional ids'],
    ['access', 'No users'],
    ['backups', 'No backups yet'],
    ['mirrors', 'No mirrors'],
    ['topic?name=absent', 'There is no topic'],
  ]) {
    await open(hash);
    await see(text);
  }
});

test('topics are listed with their sizes', async () => {
  await Promise.all([balsa('topic create orders --partitions 24'), balsa('topic create samples --partitions 1')]);
  const producer = startClient('produce orders --key-separator =');
  let id = 0;
  load = setInterval(() => {
    for (let i = 0; i < 10; i++) producer.stdin.write(`customer-${++id % 997}={"order":${id},"status":"paid"}\n`);
  }, 100);
  startClient('consume orders --group billing --from earliest');

  await open('topics');
  await see('orders', region('2 topics'));
  await see(/^[1-9].*B$/, row('orders'));
  await screenshot('topics');
});

test('records are shown as data, whatever they hold', async () => {
  const large = Buffer.alloc(900_000, 'large ');
  await produce({
    key: Buffer.from(MARKUP),
    value: Buffer.from(MARKUP),
    headers: [{ key: MARKUP, value: Buffer.from(MARKUP) }],
  });
  await produce({ value: Buffer.from([0, 1, 254, 255]) });
  await produce({ key: Buffer.from('deleted') });
  await produce({ value: large });
  await open('topic?name=samples');
  await see('00 01 fe ff');
  await see('Tombstone');
  await click('0');
  await see(MARKUP, region('Value'));
  await see(MARKUP, page.locator('.headers'));
  assert.equal(await page.locator('#injected').count(), 0);
  await screenshot('records');

  await click('3');
  await see('first 262 kB of 900 kB');
  const [download] = await Promise.all([page.waitForEvent('download'), click('Download')]);
  assert.ok(large.equals(await readFile(await download.path())));
  await click('3');
});

test('the browser produces, follows, pages and seeks', async () => {
  await click('Produce a record');
  await region('Produce a record').locator('textarea').first().fill('typed é');
  await click('Write');
  await see('Wrote offset 4 of partition 0');
  await see('typed é', region('Records'));
  await screenshot('produce');

  await page.getByLabel('Follow').check();
  await see('Following');
  await Promise.all(
    [0, 1, 2, 3].map(async () => {
      for (let i = 0; i < 14; i++) await produce({ value: Buffer.from('more') });
    }),
  );
  await awaitFirstOffset(60);
  await click('Older');
  await awaitFirstOffset(10);
  assert.equal((await offsets()).length, 11);

  await page.getByRole('combobox', { name: 'Start at' }).selectOption('offset');
  await page.getByLabel('First offset').fill('59');
  await click('Seek');
  await awaitFirstOffset(59);
  assert.deepEqual(await offsets(), ['59', '60']);
});

test('an open transaction is hidden from read_committed and can be aborted', async () => {
  startClient('produce samples --transactional-id import -X transaction.timeout.ms=600000').stdin.write('pending\n');
  await page.getByLabel('Follow').check();
  await see('unstable');
  await click('61');
  await see(/Transactional producer \d+, epoch \d/);
  await page.getByRole('combobox', { name: 'Isolation level' }).selectOption('read_committed');
  await awaitFirstOffset(60);

  await click('Transactions', 'link');
  await see('Ongoing');
  await screenshot('transactions');
  await click('import', 'link');
  await see('samples-0');
  await screenshot('transaction');
  await click('Abort transaction');
  await see('Complete abort');
});

test('the newest records of all partitions are shown first, and followed', async () => {
  const values = () => page.locator('tr.record td.data:nth-child(5)').allTextContents();
  const awaitNewest = (text) => page.locator('tr.record:first-child', { hasText: text }).waitFor();
  await open('topic?name=orders');
  await see('The newest 50 records');
  assert.ok(new Set(await page.locator('tr.record td:first-child').allTextContents()).size > 1);
  await screenshot('newest');

  // More partitions have records than the list has rows, and one of them has many of the newest.
  await call('TopicService/CreateTopic', { name: 'wide', partitions: 64, replicationFactor: 1 });
  await open('topic?name=wide');
  await see('This topic is empty');
  const write = (i, partition) => produce({ value: Buffer.from(`v${i}`), timestampMs: 1e12 + i }, 'wide', partition);
  for (let i = 0; i < 84; i++) await write(i, i < 64 ? (i * 5) % 64 : 7);
  await page.getByLabel('Follow').check();
  await awaitNewest('v83');
  const newest = (last) => Array.from({ length: 50 }, (_, i) => `v${last - i}`);
  assert.deepEqual(await values(), newest(83));
  await write(84, 63);
  await awaitNewest('v84');
  assert.deepEqual(await values(), newest(84));

  startClient('produce wide --transactional-id wide -X transaction.timeout.ms=600000').stdin.write('pending\n');
  await see('unstable', row('pending'));
  await choose('Isolation level', 'read_committed');
  await awaitNewest('v84');
  await call('TransactionService/AbortTransaction', { transactionalId: 'wide' });

  await fill('Partition (0–63)', '7');
  await see('high watermark');
  assert.equal(await page.getByRole('columnheader', { name: 'Partition' }).count(), 0);
  await fill('Partition (0–63)', '');
  await see('The newest 50 records');
  await open('topics');
  await call('TopicService/DeleteTopic', { name: 'wide' });
});

test('healthy internal topics are folded', async () => {
  for (const [hash, label] of [
    ['topics', '2 healthy internal topics'],
    ['partitions', '6 healthy internal partitions'],
  ]) {
    await open(hash);
    await see(`Show ${label}`);
    assert.equal(await row('__groups').count(), 0);
    await click(`Show ${label}`);
    await see('__groups');
    await click(`Hide ${label}`);
  }
  await open('');
  await see('Show 6 healthy internal partitions');
  const folded = await tiles(1);
  await click('Show 6 healthy internal partitions');
  assert.notEqual(await tiles(1), folded);
  await click('Hide 6 healthy internal partitions');
});

test('users and ACLs are listed, and an open cluster says that it ignores them', async () => {
  const acls = Array.from({ length: 1_001 }, (_, i) => ({
    principal: i === 0 ? `User:${MARKUP}` : 'User:alice',
    resourceType: 'ACL_RESOURCE_TYPE_TOPIC',
    resourceName: `topic-${i}`,
    operation: 'ACL_OPERATION_TYPE_READ',
  }));
  await open('access');
  await see('No ACLs');
  await see('Not enforced', region('Summary'));
  await screenshot('access-open');
  await call('SecurityService/CreateAcls', { acls: acls.slice(0, 1) });
  await call('SecurityService/CreateAcls', { acls: acls.slice(1) });
  await page.reload();
  await see(MARKUP, region('1,001 ACLs'));
  assert.equal(await page.locator('#injected').count(), 0);
  await fill('Filter by name', 'topic-999');
  await see('User:alice', region('1 ACL'));
});

test('a secure cluster shows its users and ACLs only to those who may see them', async (t) => {
  const secure = (command) => balsa(command, { BALSA_STATE: `${BALSA_STATE}/secure` });
  t.after(() => secure('down'));
  await secure(`up --secure --brokers 1 --port ${Number(PORT) + 50}`);
  const password = 'a long password';
  await writeFile(`${BALSA_STATE}/password`, password);
  await secure(`user set admin --new-password-file ${BALSA_STATE}/password`);
  async function logIn(username) {
    const own = await browser.newPage({ ignoreHTTPSErrors: true, httpCredentials: { username, password } });
    t.after(() => own.close());
    collectErrors(own);
    await own.goto(`https://127.0.0.1:${Number(PORT) + 250}/#/access`);
    return own;
  }

  const admin = await logIn('admin');
  async function administer(method, request) {
    const status = await admin.evaluate(
      async ([url, body]) =>
        (await fetch(url, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body })).status,
      [`balsa.v1.SecurityService/${method}`, JSON.stringify(request)],
    );
    assert.equal(status, 200);
  }
  const addAcl = (principal, operation, resourceType, rest) =>
    administer('CreateAcls', {
      acls: [
        {
          principal,
          operation: `ACL_OPERATION_TYPE_${operation}`,
          resourceType: `ACL_RESOURCE_TYPE_${resourceType}`,
          ...rest,
        },
      ],
    });
  await administer('SetUser', { name: 'alice', password });
  await addAcl('User:alice', 'WRITE', 'TOPIC', { resourceName: 'order', patternType: 'ACL_PATTERN_TYPE_PREFIXED' });
  await addAcl('User:*', 'ALL', 'TOPIC', { resourceName: 'payroll', permission: 'ACL_PERMISSION_TYPE_DENY' });
  await addAcl('User:billing', 'READ', 'GROUP', { resourceName: '*', host: '10.0.0.7' });
  await admin.reload();
  for (const text of ['a super user', /^Enforced$/, '2 users', '3 ACLs', 'starts with order']) await see(text, admin);
  await screenshot('access', admin);
  await admin.getByRole('link', { name: 'alice', exact: true }).click();
  await see('payroll', admin.getByRole('region', { name: '2 ACLs' }));

  const alice = await logIn('alice');
  for (const text of ['restricted by ACLs', /^Enforced$/, 'You may not list users and ACLs']) await see(text, alice);
  await screenshot('access-denied', alice);
  await addAcl('User:alice', 'DESCRIBE', 'CLUSTER');
  await alice.reload();
  for (const text of ['restricted by ACLs', '4 ACLs']) await see(text, alice);
});

test('a group shows its members, offsets and rebalances', async () => {
  await click('Groups', 'link');
  await see('Stable');
  await screenshot('groups');
  await click('billing', 'link');
  await see('orders', region('Members'));
  await see('orders-0', region('Offsets'));
  await see('Member joined', region('Rebalances'));
  await see(/\d m?s$/, region('Offsets'));
  await screenshot('group');

  await click('Reset offsets');
  await click('Preview');
  await see('Nothing has changed yet');
  await see('Stop its consumers');
  assert.ok(await page.getByRole('button', { name: 'Apply' }).isDisabled());
});

test('a group is reset only after a preview', async () => {
  const committed = async () => (await call('OffsetService/FetchOffsets', { group: 'audit' })).offsets[0].offset;
  await call('OffsetService/CommitOffsets', {
    group: 'audit',
    offsets: [{ target: { topic: 'samples', partition: 0 }, offset: 40 }],
  });
  await open('topic?name=samples&tab=consumers');
  await see(/^22$/, region('1 group'));
  await see(/^[1-9].* (ms|s|min)$/, row('audit'));
  await screenshot('consumers');
  await click('audit', 'link');
  await click('Reset offsets');
  await click('Preview');
  await see('replays 40 records');
  await choose('Reset to', 'shiftBy');
  await fill('Records (negative: back)', '-15');
  assert.ok(await page.getByRole('button', { name: 'Apply' }).isDisabled());
  await click('Preview');
  await see('replays 15 records');
  assert.equal(await committed(), '40');
  await screenshot('reset');
  await click('Apply');
  await see('Reset 1 partition');
  assert.equal(await committed(), '25');
  await click('25', 'link');
  await awaitFirstOffset(25);
});

test('a topic is created and altered, with units', async () => {
  const configs = async () => (await call('TopicService/GetTopic', { name: 'events' })).configs;
  await open('topics');
  await click('New topic');
  await fill('Name', 'events');
  await fill('Partitions', '8');
  await fill('Replication factor', '1');
  await fill('Retention time', 'a while');
  await click('Create');
  await see('needs a value such as', page.getByRole('alert'));
  await fill('Retention time', '36h');
  await screenshot('create');
  await click('Create');
  await see('Created topic events');
  assert.equal((await configs())['retention.ms'], '129600000');

  await click('events', 'link');
  await click('Configuration', 'link');
  await see('36 h', row(/^retention.ms/));
  await click('Edit retention.bytes');
  await fill('retention.bytes', '2gib');
  await screenshot('configuration');
  await click('Save');
  await see('2 GiB', row(/^retention.bytes/));
  await see('Set retention.bytes to 2 GiB');
  await click('Reset retention.ms');
  await see('Set retention.ms to 7 d');
  assert.deepEqual(await configs(), { 'retention.bytes': '2147483648' });
  await fill('New total', '12');
  await click('Add partitions');
  await see('now has 12 partitions');
  await see(/^12$/, region('Summary'));
});

test('the key chooses the partition', async () => {
  await click('Records', 'link');
  await click('Produce a record');
  await fill('Key', 'foobar');
  await click('Write');
  // Kafka's murmur2 hash of this key is -790332482.
  await see('Wrote offset 0 of partition 6');
  await see('foobar', region('Records'));
});

test('a queue shows its backlog, and its dead letters are sent back', async () => {
  await balsa('topic create emails --partitions 1');
  await balsa('topic create failed --partitions 1');
  await balsa('queue create mailers emails --key-order --dead-letter-topic failed');
  for (const text of ['a', 'b', 'c']) await produce({ value: Buffer.from(text) }, 'emails');
  const group = 'mailers';
  const { deliveries } = await call('QueueService/Receive', { group, topic: 'emails', waitMs: 20_000 });
  const acknowledgements = [{ receipt: deliveries[0].receipt, type: 'ACKNOWLEDGE_TYPE_REJECT' }];
  await call('QueueService/Acknowledge', { group, acknowledgements });

  await open('queues');
  await click(group, 'link');
  await see('in key order');
  await see(/^Dead-lettered1failed$/, region('Summary'));
  await see(/^Backlog2records$/, region('Summary'));
  await click('Redrive dead letters');
  await screenshot('queue');
  await click('Send back');
  await see('Sent back 1 dead letter.');
  await see(/^Backlog3records$/, region('Summary'));
  await open('queues');
  await see('(redrive:', row('failed'));
  await screenshot('queues');
  await open(`queue?group=${group}&topic=emails`);
  for (const name of ['emails', 'failed']) await call('TopicService/DeleteTopic', { name });
  await see('Not found');
});

test('a tiered topic shows what is in the object store', async () => {
  const configs = { 'remote.storage.enable': 'true', 'segment.bytes': '1048576' };
  await call('TopicService/CreateTopic', { name: 'archive', partitions: 1, configs });
  for (let i = 0; i < 4; i++) await produce({ value: Buffer.alloc(600_000) }, 'archive');
  await open('topic?name=archive&tab=partitions');
  await see(/Remote size[1-9]/, region('Summary'));
  await see('Local start', region('1 partition'));
  await screenshot('tiered');

  const offset = await produce({ value: Buffer.from('downloaded') }, 'archive');
  const downloading = { partitions: [{ data: { nextOffset: offset, highWatermark: '9' } }] };
  await page.route('**/Fetch', (route) => route.fulfill({ json: downloading }), { times: 2 });
  await open(`record?topic=archive&offset=${offset}`);
  await see('downloaded');
  await call('TopicService/DeleteTopic', { name: 'archive' });
});

test('a backup is taken and listed, and jobs show their progress and losses', async () => {
  await open('backups');
  await click('Back up now');
  await see('Complete', region('Recent jobs'));
  await see('This one', region('1 backup'));
  await see('Intact', region('1 backup'));
  await see(/ ago$/, region('Summary'));

  const status = await call('BackupService/GetBackupStatus', {});
  const running = { state: 'BACKUP_JOB_STATE_RUNNING', phase: 'uploading', doneBytes: '100', totalBytes: '400' };
  status.jobs.unshift({ ...status.jobs[0], ...running, error: 'the store does not respond' });
  await page.route('**/GetBackupStatus', (route) => route.fulfill({ json: status }));
  await see('Uploading, 100 B of 400 B; retrying: the store does not respond');
  assert.ok(await page.getByRole('button', { name: 'Back up now' }).isDisabled());

  const lost = [{ topic: 'events', partition: 2, startOffset: '100', endOffset: '200', cause: 'a.log is missing' }];
  const partial = { state: 'BACKUP_JOB_STATE_PARTIAL', lost, totalLost: 3 };
  status.jobs = [status.jobs[0], { ...status.jobs[1], ...partial, kind: 'BACKUP_JOB_KIND_DRY_RUN' }];
  status.latest.condition = 'BACKUP_CONDITION_CORRUPT';
  await see('Lost: events-2, offsets 100 to 199: a.log is missing');
  for (const text of ['Dry run', 'Partial', '2 more lost ranges']) await see(text, region('Recent jobs'));
  assert.doesNotMatch(await region('Recent jobs').textContent(), /complete/i);
  await see(/, corrupt$/, region('Summary'));
  await screenshot('backups');
  await page.unrouteAll();
});

test('a mirror shows its lag and causes, and is read-only until its promotion', async () => {
  const source = { clusterId: 'old-kafka', topicId: 'a' };
  const { topic, topicId } = (await call('MirrorService/PutMirror', { topic: 'ledger', source, partitions: 2 })).mirror;
  const partitions = [
    { state: 'MIRROR_STATE_COPYING', endOffset: 0, sourceEndOffset: 1_200 },
    { state: 'MIRROR_STATE_STOPPED', endOffset: 0, sourceEndOffset: 34, detail: `offsets 0 to 9 are gone ${MARKUP}` },
  ];
  await open('mirrors');
  await see('None', row(topic));
  await call('MirrorService/ReportMirrors', { reports: [{ topicId, partitions, warning: 'group audit has members' }] });
  for (const text of ['Stopped', '1,234', /s ago$/, MARKUP]) await see(text, row(topic));
  await screenshot('mirrors');

  await click(topic, 'link');
  await see('From cluster old-kafka');
  await see('Group audit has members');
  await see('Offsets 0 to 9 are gone', row('Stopped'));
  await see(/Copying|Not running/, row('1,200'));
  await screenshot('mirror');

  await click('Open the topic', 'link');
  await see('read-only mirror');
  await region('Records').waitFor();
  const produceButton = page.getByRole('button', { name: 'Produce a record' });
  assert.equal(await produceButton.count(), 0);
  await screenshot('mirror-topic');

  await call('MirrorService/PromoteMirrors', { topics: [{ topic, topicId, endOffsets: [0, 0] }] });
  await produceButton.waitFor();
  await click('Mirrors', 'link');
  await see('Promoted', row(topic));
  await call('TopicService/DeleteTopic', { name: topic });
  await see('No mirrors');
});

test('a search finds one record among five million, and links to it', async () => {
  await balsa(
    'perf produce events --records 5000000 --record-size 8 --payload text --warm-up 0 --quiet -X batch.size=262144 -X linger.ms=100',
  );
  const timestampMs = new Date('2020-02-03T04:05:06.500').getTime();
  const value = Buffer.from('{"order":8812,"status":"Refund requested","amount":"41.90"}');
  const offset = await produce({ key: Buffer.from('customer-77'), value, timestampMs }, 'events', 7);

  await open('topics');
  await click('events', 'link');
  for (const inputs of [
    { 'Exact key': 'customer-77' },
    { 'From (local time)': '2020-02-03T04:05:06', To: '2020-02-03T04:05:06' },
    { Text: 'refund REQUESTED' },
  ]) {
    await click('Search', 'link');
    await page.locator('.search-status').waitFor({ state: 'detached' });
    for (const [label, text] of Object.entries(inputs)) await fill(label, text);
    await click('Search');
    await see(/^Complete$/);
    assert.deepEqual(await page.locator('tr.record button').allTextContents(), [offset]);
  }
  await see('5,000,002 offsets covered');
  await see('Refund requested', page.locator('mark'));
  await click(offset);
  await screenshot('search');

  await click('Link to this record', 'link');
  await see(`Partition 7, offset ${offset}`);
  await page.reload();
  await see('"order": 8812', region('Value'));
  await screenshot('record');
  await page.goto(page.url().replace(/topicId=.*/, `topicId=${randomUUID()}`));
  await see('Not found');
});

test('a search stops at its bound, and can be cancelled and continued', async () => {
  await open('topic?name=events&tab=search&from=86400000');
  await see('Paused at the match limit');
  await see('100 matches');
  const held = await holdNext('SearchRecords');
  await click('Continue');
  const request = (await held.route).request();
  await screenshot('searching');
  await Promise.all([page.waitForEvent('requestfailed', (failed) => failed === request), click('Cancel')]);
  await see('Cancelled');
  await click('Continue');
  await see('200 matches');
  assert.equal(new Set(await page.locator('tr.record').allInnerTexts()).size, 200);
  await call('TopicService/DeleteTopic', { name: 'events' });
  await page.reload();
  await see('Not found');
});

test('traffic appears in the charts', async () => {
  await open('');
  await see(/^[1-9].*B\/s$/, region('Throughput').locator('.u-legend'));
  await open('topic?name=orders&tab=throughput');
  await see(/^[1-9].*B\/s$/, region('Bytes per second').locator('.u-legend'));
  assert.equal((await page.waitForResponse('**/GetActivity')).headers()['content-encoding'], 'gzip');
  await screenshot('throughput');
});

test('each broker has a page, and takes faults through another one', async () => {
  await click('Brokers', 'link');
  await see('Controller', region('3 brokers'));
  await screenshot('brokers');
  await click('Broker 2', 'link');
  await see(/broker-?2/, region('Data directories'));
  await see('orders-0', region('Partitions'));
  await screenshot('broker');

  await click('Faults', 'link');
  await choose('Target', '3');
  await page.getByRole('button', { name: /^Slow disk/ }).click();
  await fill('Amount (ms)', '1');
  await fill('Duration (s)', '600');
  await click('Inject');
  await see('Slow disk, 1 ms', row('Broker 3'));
  await click('Heal');
  await see('No active faults');
});

test('a listed origin can call the API, but not with the credentials of the browser', async (t) => {
  const port = Number(PORT) + 99;
  const site = createServer((_, response) => response.end()).listen(port, '127.0.0.1');
  await once(site, 'listening');
  const other = await browser.newPage();
  t.after(() => other.close().then(() => site.close()));
  const callFrom = async (host, credentials) => {
    await other.goto(`http://${host}:${port}/`);
    return other.evaluate(
      ([url, credentials]) => {
        const headers = { 'Content-Type': 'application/json', 'Connect-Timeout-Ms': '60000' };
        return fetch(url, { method: 'POST', headers, credentials, body: '{}' }).then(
          (response) => response.status,
          () => 'blocked',
        );
      },
      [`${origin(1)}/balsa.v1.TopicService/ListTopics`, credentials],
    );
  };
  assert.equal(await callFrom('app.example', 'omit'), 200);
  assert.equal(await callFrom('app.example', 'include'), 'blocked');
  assert.equal(await callFrom('other.example', 'omit'), 'blocked');
});

test('another site can neither write nor read', async (t) => {
  const site = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(site, 'listening');
  const other = await browser.newPage();
  t.after(() => other.close().then(() => site.close()));
  const target = `${origin(1)}/balsa.v1.ProduceService/Produce`;
  await other.goto(`http://127.0.0.1:${site.address().port}/`);
  const body = JSON.stringify(produceRequest({}));
  await other.evaluate(
    ([url, body]) => fetch(url, { method: 'POST', mode: 'no-cors', body }).catch(String),
    [target, body],
  );
  assert.equal(await produce({}), '62');

  const rebound = await other.goto(`${origin(1).replace('127.0.0.1', 'other.example')}/`);
  assert.equal(rebound.status(), 403);
});

test('a drained broker and a running reassignment are shown', async () => {
  await click('Overview', 'link');
  await see('The cluster is healthy');
  await screenshot('overview');
  await balsa('broker drain 3');
  await see('Drained', region('Broker 3'));

  await balsa('topic create archive --partitions 1 --replication-factor 1');
  for (let i = 0; i < 4; i++) await produce({ value: Buffer.alloc(900_000) }, 'archive');
  await balsa('topic alter archive --replication-factor 2 --throttle 1KiB --no-wait');
  await see('Replication factor 2 for archive', region('Reassignments'));
  await see('archive-0', region('Reassignments'));
  await see(/\d %$/, region('Reassignments'));
  await screenshot('reassignment');

  await balsa('topic delete archive --yes');
  await balsa('broker undrain 3');
  await region('Reassignments').waitFor({ state: 'detached' });
  await region('Broker 3').getByText('Drained').waitFor({ state: 'detached' });
});

test('a killed leader is seen live', async () => {
  await see('The cluster is healthy');
  const { topicDetails: topics } = await getCluster();
  victim = topics.find(({ name }) => name === 'orders').partitions.find(({ leaderId }) => leaderId > 1).leaderId;
  const before = await tiles(victim);

  await click('Faults', 'link');
  await page.getByRole('combobox', { name: 'Target' }).selectOption(String(victim));
  await page.getByRole('button', { name: /^Kill/ }).click();
  await screenshot('faults');
  await click('Inject');
  // A starved broker may die before it has sent its response, so the outcome may be either message.
  await region('Inject a fault').locator('.notice').waitFor();

  await click('Overview', 'link');
  await see(`Broker ${victim} is dead or unreachable`, region('Health'));
  await see('leads 0 of', region(`Broker ${victim}`));
  await region('Health')
    .locator('.figures > div', { hasText: /^Leaderless0/ })
    .waitFor();
  assert.notEqual(await tiles(victim), before);
  await region('Elections')
    .locator('title', { hasText: `Broker ${victim} →` })
    .first()
    .waitFor({ state: 'attached' });
  await screenshot('failover');
  await click('Elections', 'link');
  await see(`Broker ${victim} →`, region('Leader changes'));
  await see(/Leader (unreachable|timed out)/, row(`Broker ${victim} →`));
  await screenshot('elections');
  await open(`broker?id=${victim}`);
  await see('is dead or unreachable', region('Health'));
  await screenshot('dead-broker');
  await click('Partitions', 'link');
  await see('Under-replicated');
  await screenshot('partitions');
});

test('unhealthy internal partitions are not folded', async () => {
  await see('Under-replicated', row('__groups-0'));
  await click('Topics', 'link');
  await see('Under-replicated', row('__transactions'));
  assert.equal(await page.getByRole('button', { name: /healthy internal/ }).count(), 0);
});

test('loading, failed and outdated data are marked', async () => {
  const held = await holdNext('ListGroups');
  await click('Groups', 'link');
  await see('Loading');
  await (await held.route).fulfill({ status: 503, json: { reason: 'NO_LEADER', message: 'no coordinator' } });
  await see('No coordinator', page.getByRole('alert'));

  await click('Overview', 'link');
  await region('Elections').locator('svg').waitFor();
  await page.route('**/balsa.v1.*/*', (route) => route.abort());
  await see('Health is unknown');
  await see('This page shows the state at');
  await screenshot('unreachable');
  await page.unrouteAll();
});

test('10,000 partitions keep the document small', async () => {
  const cluster = await getCluster();
  const orders = cluster.topicDetails.find(({ name }) => name === 'orders');
  Object.assign(cluster, { topics: 100, partitions: 10_000 });
  cluster.topicDetails = Array.from({ length: 100 }, (_, topic) => ({
    ...orders,
    name: `topic${topic}`,
    partitionCount: 100,
    underReplicatedPartitions: 100,
    partitions: Array.from({ length: 100 }, (_, i) => ({
      ...orders.partitions[(topic + i) % orders.partitionCount],
      partition: i,
    })),
  }));
  await page.route('**/GetCluster', (route) => route.fulfill({ json: cluster }));
  await page.reload();
  await see('10,000', region('Health'));
  assert.ok((await page.locator('*').count()) < 2_000);
  await see('89 other topics', region('Broker 1'));
  await screenshot('large');
  await click('Partitions', 'link');
  await see('1–50 of 10,000');
  assert.ok((await page.locator('*').count()) < 2_000);
  await page.getByLabel('Filter partitions').pressSequentially('topic99-99');
  await see('topic99-99', region('1 partition'));
  await page.unrouteAll();
});

test('the pages work without a controller', async () => {
  const second = victim === 2 ? '3' : '2';
  await balsa(`topic create single --replica-assignment 1,${second}`);
  for (const partition of [0, 1]) await produce({ value: Buffer.from(`in ${partition}`) }, 'single', partition);
  await click('Faults', 'link');
  await choose('Target', second);
  await page.getByRole('button', { name: /^Kill/ }).click();
  await click('Inject');
  await click('Overview', 'link');
  await see(/^no controller$/, region('Health'));
  await see('without broker 2, 3', region('Throughput'));
  await screenshot('no-controller');
  await open('topic?name=orders&tab=configuration');
  await see('Leaderless', region('Summary'));
  await see('7 d', region('Options'));
});

test('the newest records name the partitions that could not be read', async () => {
  await open('topic?name=single');
  await see('1 of 2 partitions could not be read (1), so newer records may be missing');
  assert.deepEqual(await page.locator('tr.record td:nth-child(5)').allTextContents(), ['in 0']);
  await screenshot('unread');
});
