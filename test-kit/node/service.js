// index.d.ts documents this API.
import { AssertionError } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { endWithRunner } from './control.js';

// Runs a command in a process group of its own, prints the group's id, and exits with the command's code once no
// process has the output open. If standard input closes first, the test has died. Each wrapper has this script.
const SUPERVISOR = `
directory=$1; shift
set -m -o pipefail
(
  trap : TERM
  group=$(exec sh -c 'echo $PPID')
  (echo "$group" >&3; exec "$@" 3>&-) 2>&1 | (trap '' TERM; exec cat >>"$directory/output")
) </dev/null 3>&1 &
group=$!
trap '' HUP INT TERM
(read -r; kill -KILL -- "-$group"; rm -rf -- "$directory") <&0 >/dev/null &
set +m
wait "$group"; code=$?
kill -KILL -- "$!" "-$group"
exit "$code"
`;
const OPTIONS = ['group', 'member', 'env', 'cwd'];
const OUTPUT_LINES = 20;
const POLL_MS = 20;

export class Service {
  #balsa;
  #command;
  #options;
  #name;
  #directory;
  /** Undefined unless the test believes that the service runs. */
  #supervisor;
  #exited;
  #processGroup;

  constructor(balsa, command, options = {}) {
    if (!Array.isArray(command) || command.length === 0) {
      throw new TypeError(`The command is "${command}"; give an array of words, such as ['node', 'billing.js']`);
    }
    const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
    if (unknown) throw new RangeError(`${unknown} is not an option; the options are ${OPTIONS.join(', ')}`);
    this.#balsa = balsa;
    this.#command = command.map((word) => word.replaceAll('{kafka}', balsa.kafka).replaceAll('{grpc}', balsa.grpc));
    this.#options = options;
    this.#name = `service \`${command.join(' ')}\``;
    this.#directory = mkdtempSync(join(tmpdir(), 'balsa-service-'));
  }

  get running() {
    return this.#supervisor?.exitCode === null && this.#supervisor.signalCode === null;
  }

  async start() {
    if (this.running) throw new Error(`${this.#name} is running; call balsa.service again for a second instance`);
    // The body of a test that has timed out can continue.
    if (!existsSync(this.#directory)) throw new Error(`The test of ${this.#name} has ended`);
    const env = {
      ...process.env,
      KAFKA_BOOTSTRAP_SERVERS: this.#balsa.kafka,
      SPRING_KAFKA_BOOTSTRAP_SERVERS: this.#balsa.kafka,
      BALSA_BOOTSTRAP: this.#balsa.grpc,
      BALSA_PROCESSED: join(this.#directory, 'processed'),
      BALSA_SENT: join(this.#directory, 'sent'),
      BALSA_INSTANCE: '1',
      ...this.#options.env,
    };
    const args = ['-c', SUPERVISOR, 'balsa-service', this.#directory, ...this.#command];
    const child = spawn('bash', args, { env, cwd: this.#options.cwd, stdio: ['pipe', 'pipe', 'ignore'] });
    await once(child, 'spawn').catch((cause) => {
      throw new Error(`${this.#name} cannot start; check that its cwd exists and bash is on the PATH`, { cause });
    });
    endWithRunner(child);
    this.#exited = once(child, 'exit');
    this.#processGroup = Number(await once(createInterface(child.stdout), 'line'));
    this.#supervisor = child;
    return this;
  }

  async crashAt(rule, { timeoutMs = 60_000 } = {}) {
    if (rule.fields?.do !== 'hold') {
      throw new TypeError('crashAt needs a rule that holds a request; create it with await balsa.hold');
    }
    if (!(await this.#holdsWhileRunning(async () => (await rule.status()).held > 0, timeoutMs))) {
      throw this.#failure(`has sent no request for ${(await rule.status()).rule} within ${timeoutMs} ms`);
    }
    await this.#end();
    await rule.drop();
    await this.#expire(this.#options.group ?? rule.fields.group);
    await this.start();
  }

  async kill() {
    await this.#requireRunning();
    await this.#end();
    await this.#expire(this.#options.group);
  }

  async stop({ timeoutMs = 30_000 } = {}) {
    await this.#requireRunning();
    this.#signal('SIGTERM');
    this.#signal('SIGCONT');
    return this.#exitCode(timeoutMs, ' of SIGTERM');
  }

  wait({ timeoutMs = 60_000 } = {}) {
    return this.#exitCode(timeoutMs, '');
  }

  async freeze() {
    await this.#requireRunning();
    this.#signal('SIGSTOP');
  }

  async resume() {
    await this.#requireRunning();
    this.#signal('SIGCONT');
  }

  async waitFor(line, { timeoutMs = 60_000 } = {}) {
    if (!(await this.#holdsWhileRunning(() => this.processed().includes(line), timeoutMs))) {
      throw this.#failure(`has not appended "${line}" to BALSA_PROCESSED within ${timeoutMs} ms`);
    }
  }

  // These are bound, so that a test can pass them to check.
  processed = () => this.#lines('processed');
  sent = () => this.#lines('sent');

  output() {
    return this.#read('output');
  }

  /** Returns what a failure of the whole test should say about this service. */
  summary() {
    const hasExited = this.#supervisor && !this.running;
    return (hasExited ? `\n${this.#name} has exited with code ${this.#supervisor.exitCode}` : '') + this.#tail();
  }

  async checkExit() {
    if (this.#supervisor?.exitCode) {
      throw this.#failure(`has exited with code ${await this.#end()}; call wait if the test expects that`);
    }
  }

  async close() {
    await this.#end();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #read(name) {
    const file = join(this.#directory, name);
    return existsSync(file) ? readFileSync(file, 'utf8') : '';
  }

  #lines(name) {
    // The text after the last line break is still being written.
    return this.#read(name).split(/\r?\n/).slice(0, -1).filter(Boolean);
  }

  #requireStarted() {
    if (!this.#supervisor) throw new Error(`${this.#name} is not running; call start first`);
  }

  async #requireRunning() {
    this.#requireStarted();
    if (!this.running) throw this.#failure(`has exited with code ${await this.#end()}`);
  }

  async #holdsWhileRunning(condition, timeoutMs) {
    for (const deadline = performance.now() + timeoutMs; ; await setTimeout(POLL_MS)) {
      // A service may meet the condition just before it exits.
      const wasRunning = this.running;
      if (await condition()) return true;
      if (!wasRunning) await this.#requireRunning();
      if (performance.now() >= deadline) return false;
    }
  }

  async #exitCode(timeoutMs, cause) {
    this.#requireStarted();
    await Promise.race([this.#exited, setTimeout(timeoutMs, undefined, { ref: false })]);
    const isLate = this.running;
    const code = await this.#end();
    if (isLate) throw this.#failure(`has not exited within ${timeoutMs} ms${cause}, and was killed`);
    return code;
  }

  #signal(name) {
    try {
      if (this.running) process.kill(-this.#processGroup, name);
    } catch (error) {
      // The service may exit at any time. macOS rejects a signal to a group of zombies.
      if (error.code !== 'ESRCH' && error.code !== 'EPERM') throw error;
    }
  }

  /** Kills what is left of the current start, and returns its exit code. */
  async #end() {
    this.#signal('SIGKILL');
    this.#supervisor = undefined;
    return (await this.#exited)?.[0];
  }

  async #expire(group) {
    if (!group) return;
    await this.#balsa.expireSession(group, { member: this.#options.member, timeoutMs: 0 }).catch((error) => {
      // The service had not joined yet, or reads a queue.
      if (error.code !== 'not_found') throw error;
    });
  }

  #failure(problem) {
    return new AssertionError({ message: `${this.#name} ${problem}${this.#tail()}` });
  }

  #tail() {
    const output = this.output().trimEnd();
    const lines = output.split('\n').slice(-OUTPUT_LINES);
    return output && [`\nthe output of ${this.#name} ends with:`, ...lines].join('\n  ');
  }
}
