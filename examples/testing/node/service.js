// Runs a consumer as a process, so that a test can crash it.
import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/** The process ends with the test. */
export function startService(name, balsa, context) {
  const directory = mkdtempSync(join(tmpdir(), `${name}-`));
  const results = join(directory, 'processed');
  writeFileSync(results, '');
  const env = { ...process.env, BALSA_BOOTSTRAP: balsa.grpc, BALSA_PROCESSED: results };
  const script = fileURLToPath(new URL(`${name}.js`, import.meta.url));
  let child, exited;

  function start() {
    child = spawn(process.execPath, [script], { env, stdio: ['ignore', 'ignore', 'inherit'] });
    exited = once(child, 'exit');
  }

  async function kill() {
    child.kill('SIGKILL');
    await exited;
  }

  const processed = () => readFileSync(results, 'utf8').split('\n').slice(0, -1);

  start();
  context.after(() => kill().then(() => rmSync(directory, { recursive: true })));
  return {
    processed,

    /** Kills the process while the rule holds its request, and starts it again. */
    async crashAt(rule) {
      await rule.wait();
      await kill();
      await rule.drop();
      // Otherwise the new member would wait 45 s for the session of the old one to end.
      await balsa.expireSession(name);
      start();
    },

    async waitFor(value) {
      for (const deadline = Date.now() + 60_000; !processed().includes(value); await setTimeout(20)) {
        assert(child.exitCode === null, `${name} has exited`);
        assert(Date.now() < deadline, `${name} has not processed ${value}`);
      }
    },
  };
}
