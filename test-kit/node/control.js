import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { bundledLauncher, PLATFORM_PACKAGE } from './distribution.js';

const MAX_OUTPUT_CHARS = 20_000;
const RUNNER_POLL_MS = 500;
/** `node --test` runs each file in a child process, which survives if the runner is killed. */
const runner = process.env.NODE_TEST_CONTEXT ? process.ppid : undefined;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export class ControlError extends Error {
  name = 'ControlError';

  constructor(message, code = 'unavailable', options = undefined) {
    super(message, options);
    this.code = code;
  }
}

/** Reads the value from its holder, since `Buffer.toJSON` has already changed the argument. */
function toJson(name) {
  const value = this[name];
  if (typeof value === 'bigint') return Number(value);
  if (!(value instanceof Uint8Array)) return value;
  try {
    return utf8.decode(value);
  } catch (cause) {
    const remedy = 'pass text, or name a processed record by its topic, partition and offset';
    throw new TypeError(`A key or value is not UTF-8; ${remedy}`, { cause });
  }
}

const snakeCase = (name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/** Calls the control API. Unlike `fetch`, it uses no proxy, and leaves all timeouts to the cluster. */
export class Control {
  constructor(url) {
    if (!url.startsWith('http://') || !URL.canParse(url)) {
      throw new ControlError(`BALSA_CONTROL is "${url}"; use the "control" address that balsa test-cluster prints`);
    }
    this.url = url;
  }

  async call(method, path, fields = {}) {
    const renamed = Object.entries(fields).map(([name, value]) => [snakeCase(name), value]);
    const body = JSON.stringify(Object.fromEntries(renamed), toJson);
    const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
    let response, content;
    try {
      response = await new Promise((resolve, reject) => {
        request(new URL(path, this.url), { method, headers, agent: false }, resolve).on('error', reject).end(body);
      });
      content = await text(response);
    } catch (cause) {
      const remedy = 'check that it is running, and that BALSA_CONTROL is correct or unset';
      const message = `The test cluster at ${this.url} does not respond (${cause.message}); ${remedy}`;
      throw new ControlError(message, 'unavailable', { cause });
    }
    const result = response.headers['content-type']?.includes('json') ? JSON.parse(content) : content;
    if (response.statusCode === 200) return result;
    if (result.code) throw new ControlError(result.error, result.code);
    throw new ControlError(`${this.url} is no test cluster (status ${response.statusCode}); correct BALSA_CONTROL`);
  }
}

/** Closes the standard input of a child when the test runner dies. */
export function endWithRunner(child) {
  if (runner === undefined) return;
  const timer = setInterval(() => process.ppid === runner || child.stdin.destroy(), RUNNER_POLL_MS).unref();
  child.on('close', () => clearInterval(timer));
}

/** The cluster ends when its standard input closes, and so cannot outlive this process. */
async function start(args, onExit) {
  const home = process.env.BALSA_HOME;
  const launcher = home ? join(home, 'bin', 'balsa') : (bundledLauncher() ?? 'balsa');
  const child = spawn(launcher, ['test-cluster', ...args]);
  child.on('close', onExit);
  await once(child, 'spawn').catch((cause) => {
    const missing = `${PLATFORM_PACKAGE} is not installed, and balsa is not on the PATH`;
    const problem = home ? `BALSA_HOME is ${home}, which has no executable bin/balsa` : missing;
    const message = `${problem}; set BALSA_HOME to the directory of a Balsa distribution`;
    throw new ControlError(message, 'unavailable', { cause });
  });
  let output = '';
  const keep = (more) => (output = (output + more).slice(-MAX_OUTPUT_CHARS));
  child.stderr.setEncoding('utf8').on('data', keep);
  const addresses = await new Promise((resolve, reject) => {
    // The JVM prints some of its warnings to standard output.
    createInterface(child.stdout).on('line', (line) => (line.startsWith('{') ? resolve(line) : keep(`${line}\n`)));
    child.on('close', (code, signal) => {
      const command = child.spawnargs.join(' ');
      reject(new ControlError(`${command} exited with ${signal ?? `code ${code}`}:\n${output.trim()}`));
    });
  });
  endWithRunner(child);
  for (const handle of [child, child.stdin, child.stdout, child.stderr]) handle.unref();
  return new Control(JSON.parse(addresses).control);
}

const clusters = new Map();

/** Returns the cluster with these options, and starts it if necessary. */
export async function connect({ brokers = 3, processes = false, config = {} }) {
  if (process.env.BALSA_CONTROL) return new Control(process.env.BALSA_CONTROL);
  const settings = Object.entries(config).map(([name, value]) => `--config=${name}=${value}`);
  const args = [`--brokers=${brokers}`, ...(processes ? ['--processes'] : []), ...settings.sort()];
  const key = JSON.stringify(args);
  if (!clusters.has(key)) {
    const forget = () => clusters.delete(key);
    clusters.set(key, start(args, forget));
  }
  return clusters.get(key);
}
