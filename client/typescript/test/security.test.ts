// Runs client/conformance/security-cases.txt.
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { inspect } from 'node:util';
import { Admin, Consumer, Producer, QueueConsumer } from '../src/index.js';
import { Credentials } from '../src/security.js';
import { redact } from '../src/urls.js';

const LINES = readFileSync(new URL('../../../conformance/security-cases.txt', import.meta.url), 'utf8').split('\n');
const directory = mkdtempDisposableSync(join(tmpdir(), 'balsa-'));
const TOKEN = join(directory.path, 'token');
writeFileSync(TOKEN, 't0ken\n');
after(() => directory.remove());

function cases(kind: string): [string, string][] {
  const rows = LINES.filter((line) => line.startsWith(kind)).map((line) => line.split(' | '));
  assert.ok(rows.length > 0);
  return rows.map((row) => [row[1]!.trim(), row[2]!.trim()]);
}

function parse(given: string): any {
  const values: Record<string, unknown> = { true: true, false: false, 0: 0, TOKEN };
  return Object.fromEntries(
    given.split(' ').map((option) => {
      const [, name, value] = /(\w+)=(.*)/.exec(option)!;
      return [name!.replace('_file', 'File'), values[value!] ?? value];
    }),
  );
}

async function outcome(security: any, bootstrapServers = '127.0.0.1:1'): Promise<string> {
  const options = { bootstrapServers, security };
  await using admin = new Admin(options);
  await using producer = new Producer(options);
  await using consumer = new Consumer(options);
  await using queue = new QueueConsumer({ ...options, groupId: 'g', topic: 't' });
  assert.doesNotMatch(inspect([admin, producer, consumer, queue], { depth: 20, showHidden: true }), /s3cret/);
  const credentials = new Credentials(security, assert.ifError);
  const [header = 'none'] = (await credentials.metadata()).get('authorization');
  return `${credentials.forChannel('a:1')._isSecure() ? 'tls' : 'plaintext'} ${header}`;
}

function hidesSecret(expected: RegExp): (error: Error) => boolean {
  return (error) => {
    assert.match(error.message, expected);
    assert.doesNotMatch(inspect(error), /s3cret/);
    return true;
  };
}

for (const [given, expected] of cases('options')) {
  test(given, async () => {
    const { bootstrap, ...security } = parse(given);
    const result = outcome(security, bootstrap);
    if (expected.startsWith('error ')) await assert.rejects(result, hidesSecret(new RegExp(expected.slice(6), 'i')));
    else assert.equal(await result, expected);
  });
}

test('credentials in URLs are redacted', () => {
  for (const [text, expected] of cases('redact')) assert.equal(redact(text), expected);
});

test('no form of the options loses a credential', async () => {
  assert.equal(await outcome({ token: null, tokenFile: TOKEN }), 'tls Bearer t0ken');
  assert.equal(await outcome(Object.create({ token: 't0ken' })), 'tls Bearer t0ken');
  for (const security of [new Map([['token', 't']]), Promise.resolve({ token: 't' }), { token: 1 }, false, '']) {
    await assert.rejects(outcome(security), /must be/);
  }
});

test('the error of a token function shows no credentials', async () => {
  const token = () => Promise.reject(new Error('https://a:s3cret@issuer/token is down'));
  await assert.rejects(outcome({ token }), hidesSecret(/issuer\/token is down/));
});
