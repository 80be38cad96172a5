// What the six services take from their environment.
import { appendFileSync } from 'node:fs';

export const FIXED = process.env.FIXED === '1';

export function consumerOptions(name) {
  const bootstrapServers = process.env.BALSA_BOOTSTRAP;
  return { bootstrapServers, clientId: name, groupId: name, autoOffsetReset: 'earliest', autoCommit: false };
}

/** Stands for a write to a database: it survives a crash. */
export function processRecord(record) {
  appendFileSync(process.env.BALSA_PROCESSED, `${record.value}\n`);
}
