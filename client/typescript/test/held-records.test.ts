import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Delivery } from '../src/delivery.js';
import { HeldRecords } from '../src/held-records.js';

const LOCK_MS = 30_000;

function add(records: HeldRecords, receipt: string, now: number, { runAlone = false, lockedAt = now } = {}): void {
  records.add({ delivery: { receipt, lockMs: LOCK_MS } as Delivery, runAlone, lockedAt }, now);
}

/** Sends and confirms what is due. */
function confirm(records: HeldRecords, now: number): string[] {
  records.advance(now);
  const batch = [...records.takeUnsent(), ...records.takeDue(now)];
  for (const sent of batch) records.settle(sent, undefined, LOCK_MS, now);
  return batch.map(({ action, held }) => `${action.type} ${held.delivery.receipt}`);
}

test('a lock counts from the request, and is checked when the handler starts', () => {
  const records = new HeldRecords(2, 60_000);
  add(records, 'in time', 26_999, { lockedAt: 0 });
  add(records, 'late', 26_999, { lockedAt: 0 });
  assert.ok(records.start(26_999));
  assert.equal(records.start(27_000), undefined);
  assert.equal(records.takeLapsed(27_000), 1);
  assert.deepEqual(confirm(records, 27_000), ['return late', 'renew in time']);
});

test('hung handlers pause the worker for one lock duration each', () => {
  const records = new HeldRecords(4, 60_000);
  add(records, 'hung', 0);
  records.start(0);
  add(records, 'waiting', 0);
  add(records, 'alone', 0, { runAlone: true });
  assert.deepEqual(confirm(records, 0), ['return waiting']);
  assert.deepEqual(confirm(records, 25_000), ['renew hung', 'renew alone']);
  assert.equal(records.start(29_999), undefined);
  assert.deepEqual(confirm(records, 30_000), ['start alone']);
  assert.equal(records.start(30_000)?.delivery.receipt, 'alone');
  confirm(records, 59_999);
  assert.equal(records.demand, 0);
  confirm(records, 60_000);
  assert.equal(records.demand, 2);
});

test('the prefetch covers two round trips, and at most 500 ms of work', () => {
  const prefetch = (roundTripMs: number, handlerMs: number) => {
    const records = new HeldRecords(1, 60_000);
    add(records, 'first', 0, { lockedAt: -roundTripMs });
    records.finish(records.start(0)!, { type: 'accept' }, 0, handlerMs);
    return records.demand - 1;
  };
  assert.deepEqual([prefetch(1, 0), prefetch(80, 0), prefetch(80, 10), prefetch(900, 10)], [32, 1_000, 21, 50]);
});
