import { AsyncLocalStorage } from 'node:async_hooks';
import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { onAbort, signalOf, throwIfCancelled, untilCancelled, type Cancellable } from './cancellation.js';
import { Cluster } from './cluster.js';
import { Coordinator } from './coordinator.js';
import { amend, BalsaError, closedError, isAccessDenied } from './errors.js';
import { Fetcher, throwPending } from './fetcher.js';
import { OffsetService } from './gen/balsa/v1/offset_pb.js';
import { Membership, type MemberSettings } from './membership.js';
import {
  checkOptions,
  checkTypes,
  DEFAULT_CLIENT_ID,
  duration,
  integer,
  isolation,
  MAX_INT32,
  oneOf,
  type ClientOptions,
  type IsolationLevel,
} from './options.js';
import { PartitionState, type OffsetReset } from './partition-state.js';
import {
  checkOffset,
  checkPartition,
  nameOf,
  OFFSET_FIELDS,
  offsetsToWire,
  PARTITION_FIELDS,
  targetOf,
} from './records.js';
import type { ConsumerRecord, GroupOffsets, PartitionOffset, TopicPartition } from './records.js';
import { Condition, now, SerialQueue, type Limits } from './sync.js';
import { isCalledByStream, Unprocessed, type Reader } from './unprocessed.js';
import { fromPartitionError } from './wire-errors.js';

export interface ConsumerOptions extends ClientOptions {
  /** Required to subscribe and to commit. */
  groupId?: string;
  /**
   * Where to start without a committed offset, and where to continue if the position is out of range; `none` throws.
   * A partition created after `subscribe` starts at its beginning even with `latest`. Default: `latest`.
   */
  autoOffsetReset?: 'earliest' | 'latest' | 'none';
  /** Commits processed records periodically, on revocation and on `close`. Default: true with a `groupId`. */
  autoCommit?: boolean;
  /** Default: 5,000. */
  autoCommitIntervalMs?: number;
  /** Default: `read_uncommitted`. */
  isolationLevel?: IsolationLevel;
  /** The most records that one `poll` returns. Default: 500. */
  maxPollRecords?: number;
  /** The consumer leaves its group if the application asks for no records for this long. Default: 300,000. */
  maxPollIntervalMs?: number;
  /** How long a broker holds a fetch without records, 1 to 30,000. Default: 500. */
  fetchMaxWaitMs?: number;
  /** Reads from a replica with this `broker.rack`, even if it is a follower. Ignored with `singleAddress`. */
  clientRack?: string;
  /** The coordinator removes the member after this long without a heartbeat. Default: 45,000. */
  sessionTimeoutMs?: number;
  /** Default: 3,000, or a third of the session timeout if that is less. */
  heartbeatIntervalMs?: number;
  /** Makes the member static (KIP-345): it keeps its partitions over a restart within the session timeout. */
  groupInstanceId?: string;
  /** Default: the choice of the other members, or `range`. */
  assignor?: 'range' | 'roundrobin' | 'sticky' | 'uniform';
}

/**
 * Callbacks run between records and receive only the partitions that changed. They may commit, seek and pause. If one
 * throws, the rebalance completes and the call that ran it rejects with that exception.
 */
export interface RebalanceListener {
  onAssigned?(partitions: TopicPartition[]): void | Promise<void>;
  /** The consumer still owns the partitions, so this is the place to commit. */
  onRevoked?(partitions: TopicPartition[]): void | Promise<void>;
  /** Other members may already own the partitions, and commits for them fail. */
  onLost?(partitions: TopicPartition[]): void | Promise<void>;
}

interface Subscription {
  readonly listener: RebalanceListener;
  /** The partition counts at the time of `subscribe`, by topic id. */
  readonly existing: ReadonlyMap<string, number>;
  member: Membership;
  /** The error that `poll` has thrown for the member. After access was denied, the next `poll` joins again. */
  reported?: BalsaError;
}

/** Prefetched records need no I/O, so a busy loop over them would otherwise starve the heartbeats. */
const MAX_EVENT_LOOP_HOLD_MS = 50;

function offsetIn(state: PartitionState, offset: PartitionState['position']): PartitionOffset[] {
  return typeof offset === 'bigint' ? [{ ...targetOf(state), offset }] : [];
}

function checkListener(listener: RebalanceListener & Cancellable): void {
  const callbacks = { onAssigned: 'function', onRevoked: 'function', onLost: 'function' } as const;
  // The other properties of a class that implements a callback are its state.
  if (listener.constructor !== Object && Object.keys(callbacks).some((name) => name in listener)) return;
  checkTypes(listener, { ...callbacks, signal: 'AbortSignal' });
}

/** Reads partitions that a group or the application assigns. One task at a time may iterate or poll. */
export class Consumer implements AsyncIterable<ConsumerRecord>, AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #coordinator: Coordinator | undefined;
  readonly #fetcher: Fetcher;
  readonly #memberSettings: Omit<MemberSettings, 'subscription'>;
  readonly #autoOffsetReset: OffsetReset;
  readonly #autoCommit: boolean;
  readonly #autoCommitIntervalMs: number;
  readonly #maxPollRecords: number;
  readonly #changed = new Condition();
  /** Changes of the assignment. No records are returned while one runs. */
  readonly #transitions = new SerialQueue();
  readonly #commits = new SerialQueue();
  readonly #inListener = new AsyncLocalStorage<true>();
  #subscription: Subscription | undefined;
  readonly #unprocessed = new Unprocessed();
  /** The failure of a transition that no call has reported, because the call that started it may be cancelled. */
  #unreported: { error: unknown } | undefined;
  readonly #committerId = (randomBytes(8).readBigUInt64BE() >> 1n) | 1n;
  #commitSequence = 0n;
  #autoCommitAt = 0;
  #polling = false;
  #polledAt = 0;
  #yieldedAt = 0;
  #closing: Promise<void> | undefined;

  /** Validates the options. `subscribe` or `assign` opens the connections. */
  constructor(options: ConsumerOptions) {
    checkOptions(options, {
      groupId: 'string',
      autoOffsetReset: 'string',
      isolationLevel: 'string',
      groupInstanceId: 'string',
      assignor: 'string',
      clientRack: 'string',
      autoCommit: 'boolean',
      autoCommitIntervalMs: 'number',
      maxPollRecords: 'number',
      maxPollIntervalMs: 'number',
      fetchMaxWaitMs: 'number',
      sessionTimeoutMs: 'number',
      heartbeatIntervalMs: 'number',
    });
    const sessionTimeoutMs = integer('sessionTimeoutMs', options.sessionTimeoutMs ?? 45_000, 2, MAX_INT32);
    const heartbeatIntervalMs = options.heartbeatIntervalMs ?? Math.min(3_000, Math.ceil(sessionTimeoutMs / 3));
    this.#memberSettings = {
      instanceId: options.groupInstanceId ?? '',
      clientId: options.clientId ?? DEFAULT_CLIENT_ID,
      assignor: options.assignor ?? '',
      sessionTimeoutMs,
      heartbeatIntervalMs: integer('heartbeatIntervalMs', heartbeatIntervalMs, 1, sessionTimeoutMs - 1),
      rebalanceTimeoutMs: integer('maxPollIntervalMs', options.maxPollIntervalMs ?? 300_000, 1, MAX_INT32),
    };
    this.#autoOffsetReset = oneOf('autoOffsetReset', options.autoOffsetReset ?? 'latest', [
      'earliest',
      'latest',
      'none',
    ]);
    this.#autoCommit = options.autoCommit ?? options.groupId !== undefined;
    this.#autoCommitIntervalMs = integer('autoCommitIntervalMs', options.autoCommitIntervalMs ?? 5_000, 1);
    this.#maxPollRecords = integer('maxPollRecords', options.maxPollRecords ?? 500, 1);
    this.#cluster = new Cluster(options);
    this.#coordinator =
      options.groupId === undefined ? undefined : new Coordinator(this.#cluster, 'group', options.groupId);
    if (this.#autoCommit) this.#requireGroup('autoCommit');
    this.#fetcher = new Fetcher(this.#cluster, this.#coordinator, {
      autoOffsetReset: this.#autoOffsetReset,
      maxWaitMs: integer('fetchMaxWaitMs', options.fetchMaxWaitMs ?? 500, 1, 30_000),
      isolationLevel: isolation(options.isolationLevel),
      rack: options.clientRack ?? '',
      subscribed: () => this.#subscription !== undefined,
      changed: () => this.#changed.notifyAll(),
    });
  }

  /**
   * Joins the group for some topics, or for those whose whole name matches an RE2 pattern. The topics need not exist
   * yet. It first releases the partitions of an earlier `subscribe` or `assign`. Once that has begun, a `signal` ends
   * only the wait, here and in `assign` and `unsubscribe`. It has no effect after the call.
   */
  async subscribe(
    topics: readonly string[] | { pattern: string },
    listener: RebalanceListener & Cancellable = {},
  ): Promise<void> {
    checkListener(listener);
    if (typeof topics === 'object' && !Array.isArray(topics))
      checkTypes(topics as { pattern: string }, { pattern: 'string' });
    this.#requireGroup('subscribe');
    const subscription = Array.isArray(topics)
      ? { topics: [...topics], topicPattern: '' }
      : { topics: [], topicPattern: (topics as { pattern: string }).pattern };
    if (subscription.topics.length === 0 && !subscription.topicPattern) {
      throw new TypeError('subscribe needs an array of topics or { pattern }');
    }
    await this.#transition({ signal: listener.signal }, async (limits, begin) => {
      const metadata = await this.#cluster.retry(limits, () => this.#cluster.metadata(subscription.topics, limits));
      const [denial] = Object.values(metadata.topicErrors);
      if (denial) throw fromPartitionError(denial);
      begin();
      await this.#release('the subscription changed');
      const existing = new Map(metadata.topics.map((topic) => [topic.topicId, topic.partitions.length]));
      this.#subscription = { listener, existing, member: this.#join({ ...this.#memberSettings, subscription }, 0n) };
    });
  }

  /** Reads exactly these partitions, without joining a group. Those that stay assigned keep their positions. */
  async assign(partitions: readonly TopicPartition[], options?: Cancellable): Promise<void> {
    for (const partition of partitions) checkTypes(partition, PARTITION_FIELDS, 'a field of a partition');
    const targets = partitions.map(checkPartition);
    await this.#transition(options, async (limits, begin) => {
      const states = [];
      for (const target of targets) {
        const { id } = await this.#cluster.topic(target.topic, limits, target);
        states.push(new PartitionState(target, id, this.#autoOffsetReset));
      }
      begin();
      if (this.#subscription) await this.#release('the application assigned partitions');
      const { added, removed } = this.#difference(states);
      await this.#revoke(removed);
      for (const state of added) this.#fetcher.add(state);
    });
  }

  /** Releases all partitions and leaves the group. */
  async unsubscribe(options?: Cancellable): Promise<void> {
    await this.#transition(options, (_, begin) => {
      begin();
      return this.#release('the application unsubscribed');
    });
  }

  assignment(): TopicPartition[] {
    return [...this.#fetcher.states.values()].map(targetOf);
  }

  /**
   * Yields records until the consumer is closed. An automatic commit includes a record only after the loop has asked
   * for the next one. After an exception or `break`, the group receives that record again unless it was committed: in
   * this consumer's next loop or `poll`, or at the partition's next owner. A stream, such as `Readable.from`, asks
   * for records ahead of their processing, so its records are committed only by `commit` with offsets.
   */
  [Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord, void, undefined> {
    return this.#iterator(isCalledByStream());
  }

  /**
   * Iterates as the consumer itself does, but throws `CANCELLED` once the signal has aborted. A record that the loop
   * holds at that moment counts as unprocessed, as after `break`, because the signal may have interrupted the work.
   */
  records(options?: Cancellable): AsyncIterable<ConsumerRecord> {
    const signal = signalOf(options);
    return { [Symbol.asyncIterator]: () => this.#iterator(isCalledByStream(), signal) };
  }

  /**
   * Resolves as soon as there are records; with none at the timeout or on `close`. Automatic commits treat the records
   * as processed from the next `poll` on, so call `commit` before `close` to include the last ones. A rejection loses
   * no records, and the consumer remains usable. If the signal has already aborted, the call declares nothing processed.
   */
  async poll(timeoutMs: number, options?: Cancellable): Promise<ConsumerRecord[]> {
    if (this.#closing) throw closedError();
    const limits = { deadline: now() + duration('timeoutMs', timeoutMs), signal: signalOf(options) };
    return this.#poll(limits, this.#maxPollRecords);
  }

  /**
   * Commits the positions after all records returned so far, or the given offsets, each being that of the next record
   * to read. Commits take effect in the order of the calls. If one partition is rejected, the others are committed.
   * In a rebalance callback, which `close` can run at any moment, the default covers only processed records.
   * Once the commit is being sent, a `signal` ends only the wait, so that a later commit cannot overtake it.
   */
  commit(options?: Cancellable): Promise<void>;
  commit(offsets?: readonly PartitionOffset[], options?: Cancellable): Promise<void>;
  async commit(first?: readonly PartitionOffset[] | Cancellable, second?: Cancellable): Promise<void> {
    const { deadline, signal } = this.#cluster.limits(
      Array.isArray(first) || first === undefined ? second : (first as Cancellable),
    );
    throwIfCancelled(signal);
    const offsets: readonly PartitionOffset[] = Array.isArray(first) ? first : this.#defaultOffsets();
    const coordinator = this.#requireGroup('commit');
    const member = this.#subscription?.member;
    if (offsets.length === 0) return;
    this.#confirm(offsets);
    if (member?.ended) throw amend(member.ended, { retriable: false });
    const request = {
      ...offsetsToWire(this.#groupOffsets(offsets)),
      committerId: this.#committerId,
      commitSequence: ++this.#commitSequence,
    };
    let begun = false;
    const committed = this.#commits.run(() => {
      throwIfCancelled(signal);
      begun = true;
      return coordinator.request(OffsetService.method.commitOffsets, request, { deadline });
    });
    const response = await untilCancelled(committed, signal, () => begun);
    const error = response.offsets.find((result) => result.error)?.error;
    if (error) throw fromPartitionError(error);
  }

  /** Returns offsets for a transaction, by default the positions, with the membership that entitles to them. */
  groupOffsets(offsets: readonly PartitionOffset[] = this.#defaultOffsets()): GroupOffsets {
    if (this.#autoCommit) throw new TypeError('Automatic commits would bypass the transaction. Set autoCommit: false.');
    this.#confirm(offsets);
    return this.#groupOffsets(offsets);
  }

  /** Returns all assigned partitions to their committed offsets. Call it after an aborted transaction. */
  seekToCommitted(): void {
    for (const state of this.#fetcher.states.values()) state.rewind();
    this.#changed.notifyAll();
  }

  /** Sets the next record to read in an assigned partition. `earliest` and `latest` are resolved on first use. */
  seek(partition: TopicPartition, offset: bigint | 'earliest' | 'latest'): void {
    const position = typeof offset === 'string' ? oneOf('offset', offset, ['earliest', 'latest']) : checkOffset(offset);
    this.#state(partition).seek(position);
    this.#changed.notifyAll();
  }

  /** Returns the offset of the next record to read in an assigned partition. */
  async position(partition: TopicPartition, options?: Cancellable): Promise<bigint> {
    for (const { deadline, signal } = this.#cluster.limits(options); ; await this.#changed.wait(deadline, signal)) {
      throwIfCancelled(signal);
      const state = this.#state(partition);
      if (typeof state.position === 'bigint') return state.position;
      this.#fetcher.sendRequests();
      throwPending(state);
      if (now() >= deadline)
        throw new BalsaError('TIMEOUT', `The position in ${nameOf(state)} is unknown after apiTimeoutMs`);
    }
  }

  /** Stops returning records of assigned partitions, until `resume` or their revocation. */
  pause(partitions: readonly TopicPartition[]): void {
    this.#setPaused(partitions, true);
  }

  resume(partitions: readonly TopicPartition[]): void {
    this.#setPaused(partitions, false);
  }

  /**
   * Ends the iteration, revokes the partitions, leaves the group and closes the connections. A `signal` closes them at
   * once, so the last commit may be missing, and the group may have to wait for the session to expire.
   */
  async close(options?: Cancellable): Promise<void> {
    this.#checkOutsideListener();
    const signal = signalOf(options);
    this.#closing ??= this.#transitions
      .run(() => this.#release('closed by the application', this.#memberSettings.instanceId !== ''))
      .finally(async () => {
        await this.#fetcher.close();
        if (this.#unreported) this.#cluster.warn(amend(this.#unreported.error));
        this.#cluster.close();
        this.#changed.notifyAll();
      });
    this.#changed.notifyAll();
    const stopListening = onAbort(signal, () => this.#cluster.close());
    await untilCancelled(this.#closing, signal, () => true).finally(stopListening);
  }

  /**
   * Closes the consumer. Disposal cannot tell whether the block has thrown, so the last record or batch counts as
   * unprocessed unless it was committed. It does not repeat the error of an earlier `close`.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#checkOutsideListener();
    await (this.#closing ? Promise.allSettled([this.#closing]) : this.close());
  }

  #iterator(isStream: boolean, signal?: AbortSignal): AsyncGenerator<ConsumerRecord, void, undefined> {
    const reader = { readsAhead: false };
    if (isStream) this.#onReadAhead(reader);
    const records = this.#iterate(reader, signal);
    const next = records.next.bind(records);
    let waiting = 0;
    records.next = () => {
      if (waiting++ > 0) this.#onReadAhead(reader);
      return next().finally(() => waiting--);
    };
    return records;
  }

  async *#iterate(reader: Reader, signal: AbortSignal | undefined): AsyncGenerator<ConsumerRecord, void, undefined> {
    for (;;) {
      const [record] = await this.#poll({ deadline: Infinity, signal }, 1, reader);
      if (!record) return;
      yield record;
    }
  }

  #onReadAhead(reader: Reader): void {
    if (this.#autoCommit && !reader.readsAhead) {
      const message = 'Automatic commits exclude records that are read ahead. Commit their offsets after processing.';
      this.#cluster.warn(new BalsaError('READ_AHEAD', message));
    }
    reader.readsAhead = true;
  }

  async #poll({ deadline, signal }: Limits, maxRecords: number, reader?: Reader): Promise<ConsumerRecord[]> {
    // This precedes onRead, because the signal may have interrupted the processing of the previous records.
    throwIfCancelled(signal);
    this.#checkOutsideListener();
    if (this.#polling) throw new Error('Another task is already polling or iterating over this consumer');
    if (!this.#closing && !this.#subscription && this.#fetcher.states.size === 0 && this.#transitions.idle) {
      throw new Error('Call subscribe or assign before reading records');
    }
    this.#polling = true;
    this.#unprocessed.onRead(reader, this.#coordinator !== undefined);
    try {
      if (now() - this.#yieldedAt > MAX_EVENT_LOOP_HOLD_MS || now() >= deadline) {
        await setImmediate();
        this.#yieldedAt = now();
      }
      for (;;) {
        throwIfCancelled(signal);
        this.#throwUnreported();
        if (this.#closing) return [];
        if (!this.#transitions.idle) {
          await untilCancelled(this.#transitions.drained(), signal);
        } else if (this.#subscription?.member.needsRebalance) {
          void this.#transitions.run(() => this.#rebalance().catch((error) => (this.#unreported ??= { error })));
        } else {
          this.#autoCommitIfDue();
          const records = this.#subscription?.member.inSession === false ? [] : this.#fetcher.take(maxRecords);
          for (const record of records) this.#unprocessed.onReturned(this.#state(record), record.offset);
          if (records.length > 0 || now() >= deadline) return records;
          await this.#changed.wait(this.#autoCommit ? Math.min(deadline, this.#autoCommitAt) : deadline, signal);
        }
      }
    } finally {
      this.#polling = false;
      this.#polledAt = now();
    }
  }

  #throwUnreported(): void {
    const failure = this.#unreported;
    this.#unreported = undefined;
    if (failure) throw failure.error;
  }

  /** `change` calls `begin` before its first effect. From then on it runs to its end, even if the call is cancelled. */
  async #transition(
    options: Cancellable | undefined,
    change: (limits: Limits, begin: () => void) => Promise<void>,
  ): Promise<void> {
    this.#checkOutsideListener();
    if (this.#closing) throw closedError();
    const signal = signalOf(options);
    let begun = false;
    const begin = () => {
      throwIfCancelled(signal);
      begun = true;
    };
    const changed = this.#transitions.run(async () => {
      try {
        await change(this.#cluster.limits({ signal }), begin);
      } catch (error) {
        if (begun && signal?.aborted) this.#unreported ??= { error };
        throw error;
      } finally {
        this.#changed.notifyAll();
      }
    });
    await untilCancelled(changed, signal, () => begun);
  }

  #join(settings: MemberSettings, previousEpoch: bigint): Membership {
    this.#polledAt = now();
    return new Membership(this.#cluster, this.#requireGroup('subscribe'), settings, previousEpoch, {
      idleMs: () => (this.#polling ? 0 : now() - this.#polledAt),
      changed: () => this.#changed.notifyAll(),
    });
  }

  async #rebalance(): Promise<void> {
    const subscription = this.#subscription!;
    const { member, existing } = subscription;
    const { assignment, ended } = member;
    if (ended) {
      await this.#revoke([...this.#fetcher.states.values()]);
      if (ended.retriable) {
        this.#cluster.warn(ended);
      } else if (!isAccessDenied(ended) || subscription.reported !== ended) {
        subscription.reported = ended;
        throw ended;
      }
      subscription.member = this.#join(member.settings, member.lastEpoch);
      return;
    }
    const states = assignment.topics.flatMap(({ topic, topicId, partitions }) =>
      partitions.map((partition) => {
        // All records of a new partition were written after the subscription, so `latest` must not skip them.
        const isNew = this.#autoOffsetReset === 'latest' && partition >= (existing.get(topicId) ?? 0);
        return new PartitionState({ topic, partition }, topicId, isNew ? 'earliest' : this.#autoOffsetReset);
      }),
    );
    const { added, removed } = this.#difference(states);
    try {
      await this.#revoke(removed);
    } finally {
      member.acknowledge(assignment);
      for (const state of added) this.#fetcher.add(state);
      await this.#notify('onAssigned', added);
    }
  }

  #difference(wanted: PartitionState[]): { added: PartitionState[]; removed: PartitionState[] } {
    const byName = new Map(wanted.map((state) => [nameOf(state), state]));
    const missingIn = (others: Map<string, PartitionState>) => (state: PartitionState) =>
      others.get(nameOf(state))?.topicId !== state.topicId;
    const { states } = this.#fetcher;
    return {
      added: [...byName.values()].filter(missingIn(states)),
      removed: [...states.values()].filter(missingIn(byName)),
    };
  }

  /** A callback that throws may have failed to save its work, so it prevents the automatic commit. */
  async #revoke(states: PartitionState[]): Promise<void> {
    if (this.#subscription?.member.ended) {
      this.#remove(states);
      return this.#notify('onLost', states);
    }
    try {
      await this.#notify('onRevoked', states);
      if (this.#autoCommit) await this.#commitProcessed(states);
      await this.#commits.drained();
    } finally {
      this.#remove(states);
    }
  }

  async #release(cause: string, keepPartitions = false): Promise<void> {
    try {
      await this.#revoke([...this.#fetcher.states.values()]);
    } finally {
      await this.#subscription?.member.leave(cause, keepPartitions);
      this.#subscription = undefined;
    }
  }

  async #notify(event: keyof RebalanceListener, states: PartitionState[]): Promise<void> {
    const listener = this.#subscription?.listener;
    if (!listener?.[event] || states.length === 0) return;
    try {
      await this.#inListener.run(true, () => listener[event]?.(states.map(targetOf)));
    } finally {
      this.#inListener.disable();
    }
  }

  #checkOutsideListener(): void {
    if (this.#inListener.getStore())
      throw new Error('A rebalance callback cannot poll, close or change the subscription');
  }

  #autoCommitIfDue(): void {
    if (!this.#autoCommit || now() < this.#autoCommitAt) return;
    this.#autoCommitAt = now() + this.#autoCommitIntervalMs;
    if (this.#commits.idle) void this.#commitProcessed([...this.#fetcher.states.values()]);
  }

  async #commitProcessed(states: PartitionState[]): Promise<void> {
    await this.commit(this.#processed(states)).catch((thrown: unknown) => {
      const error = amend(thrown);
      this.#cluster.warn(new BalsaError(error.reason, `An automatic commit failed: ${error.message}`, error));
    });
  }

  #groupOffsets(offsets: readonly PartitionOffset[]): GroupOffsets {
    const member = this.#subscription?.member;
    return {
      groupId: this.#requireGroup('groupOffsets').name,
      offsets: offsets.map((entry) => ({
        ...targetOf(entry),
        offset: entry.offset,
        topicId: this.#fetcher.states.get(nameOf(entry))?.topicId,
      })),
      member: member && {
        memberId: member.memberId,
        memberEpoch: member.assignment.epoch,
        instanceId: member.settings.instanceId,
      },
    };
  }

  #defaultOffsets(): PartitionOffset[] {
    const states = [...this.#fetcher.states.values()];
    if (this.#inListener.getStore()) return this.#processed(states);
    if (this.#unprocessed.isReadAhead) {
      throw new TypeError('The positions include records that were read ahead. Pass the offsets to commit.');
    }
    return states.flatMap((state) => offsetIn(state, state.position));
  }

  #processed(states: PartitionState[]): PartitionOffset[] {
    return states.flatMap((state) => offsetIn(state, this.#unprocessed.firstOffset(state) ?? state.position));
  }

  #confirm(offsets: readonly PartitionOffset[]): void {
    for (const entry of offsets) {
      checkTypes(entry, OFFSET_FIELDS, 'a field of an offset');
      checkPartition(entry);
      checkOffset(entry.offset);
      this.#fetcher.checkCommit(nameOf(entry), entry.offset);
    }
    for (const entry of offsets) {
      const state = this.#fetcher.states.get(nameOf(entry));
      if (state) this.#unprocessed.confirm(state, entry.offset);
    }
  }

  #remove(states: PartitionState[]): void {
    for (const state of states) {
      this.#fetcher.remove(state);
      this.#unprocessed.forget(state);
    }
  }

  #setPaused(partitions: readonly TopicPartition[], paused: boolean): void {
    for (const state of partitions.map((partition) => this.#state(partition))) state.paused = paused;
    this.#changed.notifyAll();
  }

  #state(partition: TopicPartition): PartitionState {
    const state = this.#fetcher.states.get(nameOf(checkPartition(partition)));
    if (!state) throw new BalsaError('PARTITION_NOT_OWNED', `${nameOf(partition)} is not assigned to this consumer`);
    return state;
  }

  #requireGroup(feature: string): Coordinator {
    if (!this.#coordinator) throw new TypeError(`${feature} needs the option groupId`);
    return this.#coordinator;
  }
}
