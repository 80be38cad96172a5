#!/usr/bin/env node
// The balsa command of the released package.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { bundledLauncher, PLATFORM_PACKAGE } from './distribution.js';

const launcher = bundledLauncher();
if (launcher === undefined) {
  console.error(
    `error: ${PLATFORM_PACKAGE} is not installed; install balsa-test with its optional dependencies. ` +
      'If there is no such package, unpack a Balsa distribution, set BALSA_HOME to it and use its bin/balsa',
  );
  process.exit(1);
}
const child = spawn(launcher, process.argv.slice(2), { stdio: 'inherit' });
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
