// Runs in order against one cluster, which ./check starts.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { after, afterEach, test } from 'node:test';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';

const { BALSA, CHROMIUM, PORT, SCREENSHOTS } = process.env;
const MARKUP = '<b id="injected">bold</b>';
const origin = (broker) => `http://127.0.0.1:${Number(PORT) + 199 + broker}`;
const balsa = (command) => promisify(execFile)(BALSA, command.split(' '));

const browser = await chromium.launch({
  executablePath: CHROMIUM,
  args: ['--no-proxy-server', '--host-resolver-rules=MAP *.example 127.0.0.1'],
});
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
page.setDefaultTimeout(90_000);
page.on('dialog', (dialog) => dialog.accept());

// Policy violations are logged as errors. So are failed requests, which some tests cause.
const errors = [];
page.on('pageerror', (error) => errors.push(error.stack));
page.on(
  'console',
  (log) => log.type() === 'error' && !/^Failed to load resource/.test(log.text()) && errors.push(log.text()),
);
afterEach(() => assert.deepEqual(errors.splice(0), []));

const clients = [];
let load;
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
const offsets = () => page.locator('tr.record td:first-child').allTextContents();
const awaitFirstOffset = (offset) =>
  page.locator(`tr.record:first-child td:first-child button:text-is("${offset}")`).waitFor();

async function see(text, scope = page) {
  try {
    await scope.getByText(text).first().waitFor();
  } catch (cause) {
    throw new Error(`${text} did not appear in:\n${await page.locator('body').innerText()}`, { cause });
  }
}

async function produce(record, topic = 'samples') {
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify(record, (name, value) =>
    value?.type === 'Buffer' ? Buffer.from(value.data).toString('base64') : value,
  );
  const response = await fetch(`${origin(2)}/api/produce?topic=${topic}&partition=0`, {
    method: 'POST',
    headers,
    body,
  });
  assert.equal(response.status, 200, await response.text());
}

async function screenshot(name) {
  if (!SCREENSHOTS) return;
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    await page.evaluate(() => new Promise(requestAnimationFrame));
    await page.screenshot({ path: `${SCREENSHOTS}/${name}-${colorScheme}.png`, fullPage: true });
  }
}

test('a new cluster shows empty states', async () => {
  await open('');
  await see('The cluster is healthy');
  await see('No topics yet');
  await screenshot('empty');
  for (const [hash, text] of [
    ['groups', 'No consumer groups'],
    ['transactions', 'No transactional ids'],
    ['topic?name=absent', 'There is no topic'],
  ]) {
    await open(hash);
    await see(text);
  }
});

test('traffic appears in the charts and tables', async () => {
  await Promise.all([balsa('topic create orders --partitions 24'), balsa('topic create samples --partitions 1')]);
  const producer = startClient('produce orders --key-separator =');
  let id = 0;
  load = setInterval(() => {
    for (let i = 0; i < 10; i++) producer.stdin.write(`customer-${++id % 997}={"order":${id},"status":"paid"}\n`);
  }, 100);
  startClient('consume orders --group billing --from earliest');

  await open('');
  await see(/^[1-9].*B\/s$/, region('Throughput').locator('.u-legend'));
  await click('Topics', 'link');
  await see('orders', region('2 topics'));
  await screenshot('topics');
  await open('topic?name=orders&tab=configuration');
  await see('retention.ms');
  await screenshot('configuration');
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
  const [download] = await Promise.all([page.waitForEvent('download'), click('Download', 'link')]);
  assert.ok(large.equals(await readFile(await download.path())));
  await click('3');
});

test('the browser produces, follows, pages and seeks', async () => {
  await click('Produce a record');
  await region('Produce a record').locator('textarea').first().fill('typed é');
  await click('Write to partition 0');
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

test('a group shows its members, offsets and rebalances', async () => {
  await click('Groups', 'link');
  await see('Stable');
  await screenshot('groups');
  await click('billing', 'link');
  await see('orders', region('Members'));
  await see('orders-0', region('Offsets'));
  await see('Member joined', region('Rebalances'));
  await screenshot('group');
});

test('another site can neither write nor read', async (t) => {
  const site = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(site, 'listening');
  const other = await browser.newPage();
  t.after(() => other.close().then(() => site.close()));
  const target = `${origin(1)}/api/produce?topic=samples&partition=0`;
  await other.goto(`http://127.0.0.1:${site.address().port}/`);
  await other.evaluate((url) => fetch(url, { method: 'POST', mode: 'no-cors', body: '{}' }).catch(String), target);
  const { position } = await (await fetch(target.replace('produce', 'records'))).json();
  assert.equal(position.highWatermark, 62);

  const rebound = await other.goto(`${origin(1).replace('127.0.0.1', 'other.example')}/api/cluster`);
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
  await page.getByText('Drained').waitFor({ state: 'detached' });
});

test('a killed leader is seen live', async () => {
  await see('The cluster is healthy');
  const { topics } = await (await fetch(`${origin(1)}/api/cluster`)).json();
  const victim = topics.find(({ name }) => name === 'orders').partitions.find(({ leader }) => leader > 1).leader;
  const tiles = () =>
    region(`Broker ${victim}`)
      .locator('canvas')
      .evaluate((canvas) => canvas.toDataURL());
  const before = await tiles();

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
  assert.notEqual(await tiles(), before);
  await region('Elections')
    .locator('title', { hasText: `Broker ${victim} →` })
    .first()
    .waitFor({ state: 'attached' });
  await screenshot('failover');
  await click('Elections', 'link');
  await see(`Broker ${victim} →`, region('Leader changes'));
  await screenshot('elections');
  await click('Partitions', 'link');
  await see('Under-replicated');
  await screenshot('partitions');
});

test('loading, failed and outdated data are marked', async () => {
  let held;
  const requested = new Promise((resolve) => (held = resolve));
  await page.route('**/api/groups?*', held, { times: 1 });
  await click('Groups', 'link');
  await see('Loading');
  await (await requested).fulfill({ status: 503, json: { reason: 'NO_LEADER', message: 'no coordinator' } });
  await see('No coordinator', page.getByRole('alert'));

  await click('Overview', 'link');
  await page.route('**/api/**', (route) => route.abort());
  await see('Health is unknown');
  await see('This page shows the state at');
  await screenshot('unreachable');
  await page.unrouteAll();
});

test('10,000 partitions keep the document small', async () => {
  const cluster = await (await fetch(`${origin(1)}/api/cluster`)).json();
  const { partitions } = cluster.topics.find(({ name }) => name === 'orders');
  cluster.topics = Array.from({ length: 100 }, (_, topic) => ({
    name: `topic${topic}`,
    internal: false,
    partitions: Array.from({ length: 100 }, (_, i) => partitions[(topic + i) % partitions.length]),
  }));
  await page.route('**/api/cluster?*', (route) => route.fulfill({ json: cluster }));
  await page.reload();
  await see('10,000', region('Health'));
  assert.ok((await page.locator('*').count()) < 2_000);
  await screenshot('large');
  await click('Partitions', 'link');
  await see('1–50 of 10,000');
  assert.ok((await page.locator('*').count()) < 2_000);
  await page.getByLabel('Filter partitions').pressSequentially('topic99-99');
  await see('topic99-99', region('1 partition'));
});
