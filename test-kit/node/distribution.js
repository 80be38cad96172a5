import { createRequire } from 'node:module';

/** The optional dependency that has the distribution for this platform. */
export const PLATFORM_PACKAGE = `balsa-test-${process.platform}-${process.arch}`;

/** Returns the launcher of that package, or undefined if it is not installed. */
export function bundledLauncher() {
  try {
    return createRequire(import.meta.url).resolve(`${PLATFORM_PACKAGE}/bin/balsa`);
  } catch (error) {
    if (error.code === 'MODULE_NOT_FOUND') return undefined;
    throw error;
  }
}
