import type { Cluster } from './cluster.js';
import type { Coordinator } from './coordinator.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { FetchSession, MAX_SESSION_PARTITIONS } from './fetch-session.js';
import type { IsolationLevel, PartitionError } from './gen/balsa/v1/common_pb.js';
import { FetchConsistency, FetchService, type FetchedPartition, type FetchResponse } from './gen/balsa/v1/fetch_pb.js';
import { OffsetService } from './gen/balsa/v1/offset_pb.js';
import type { OffsetReset, PartitionState } from './partition-state.js';
import type { Attempts } from './progress.js';
import { nameOf, targetOf, type ConsumerRecord } from './records.js';
import { now } from './sync.js';
import { fromPartitionError } from './wire-errors.js';

const MAX_RESPONSE_BYTES = 3 << 20;
const MAX_PARTITIONS_PER_REQUEST = 1_000;
const MAX_FORMER_POSITIONS = 10_000;
const IDLE_MS = 15_000;
const CLOSE_TIMEOUT_MS = 500;
/** The leader is asked again after this time, since the placement may have changed. */
const FOLLOWER_MS = 300_000;
/** The leader may keep naming a follower that this client cannot use, so requests omit the rack for this time. */
const LEADER_ONLY_MS = 30_000;

export interface FetcherSettings {
  readonly autoOffsetReset: OffsetReset;
  readonly maxWaitMs: number;
  readonly isolationLevel: IsolationLevel;
  /** Empty to read only from leaders. */
  readonly rack: string;
  /** True while the partitions come from a group, whose coordinator revokes those of a deleted topic. */
  subscribed(): boolean;
  /** Called when there may be new records, positions or errors. */
  changed(): void;
}

/** Applies a partition's part of a response, unless the partition was sought or revoked since the request. */
type Apply = (state: PartitionState, action: () => void) => void;

/** Finds the positions of the assigned partitions and prefetches at most one response per broker. */
export class Fetcher {
  readonly #cluster: Cluster;
  readonly #coordinator: Coordinator | undefined;
  readonly #settings: FetcherSettings;
  /** By `nameOf`. */
  readonly states = new Map<string, PartitionState>();
  /**
   * The partitions outside the sessions; the others only wait for records, so polls do not visit them. A partition
   * moves to the end when it gets records, so that full responses do not starve the others.
   */
  readonly #active = new Set<PartitionState>();
  /** By endpoint and rack. */
  readonly #sessions = new Map<string, FetchSession>();
  /** The partitions that may have records or an error. */
  readonly #ready = new Set<PartitionState>();
  /** Where the consumer left partitions, by `nameOf`, since the offsets that an application commits name no topic id. */
  readonly #former = new Map<string, { topicId: string; position: bigint }>();
  #askedAt = 0;

  constructor(cluster: Cluster, coordinator: Coordinator | undefined, settings: FetcherSettings) {
    this.#cluster = cluster;
    this.#coordinator = coordinator;
    this.#settings = settings;
  }

  add(state: PartitionState): void {
    this.states.set(nameOf(state), state);
    this.#active.add(state);
  }

  remove(state: PartitionState): void {
    this.#remember(state);
    state.seek('none');
    this.states.delete(nameOf(state));
    this.#active.delete(state);
    this.#ready.delete(state);
  }

  /** Throws if the consumer has reached this offset only in a deleted topic of the same name. */
  checkCommit(name: string, offset: bigint): void {
    const [state, former] = [this.states.get(name), this.#former.get(name)];
    if (!state || !former || former.topicId === state.topicId || offset > former.position) return;
    if (offset <= (typeof state.position === 'bigint' ? state.position : 0n)) return;
    const cause = `The topic of ${name} was deleted and created again, and offset ${offset} would skip its new records.`;
    throw new BalsaError('UNKNOWN_TOPIC', `${cause} Discard the offset, or seek to it first.`);
  }

  #remember(state: PartitionState): void {
    const { topicId, position } = state;
    if (typeof position !== 'bigint' || position === 0n) return;
    this.#former.set(nameOf(state), { topicId, position });
    if (this.#former.size > MAX_FORMER_POSITIONS) this.#former.delete(this.#former.keys().next().value!);
  }

  /** Tells the brokers to drop the sessions. They also evict unused ones, so failures do not matter. */
  async close(): Promise<void> {
    const deadline = now() + CLOSE_TIMEOUT_MS;
    const calls = [...this.#sessions.values()]
      .filter(({ id }) => id !== 0)
      .map(({ id, endpoint }) => {
        const request = { session: { id, epoch: -1 }, noForward: true, isolationLevel: this.#settings.isolationLevel };
        return this.#cluster.call(FetchService.method.fetch, request, { endpoint, direct: true, deadline });
      });
    await Promise.allSettled(calls);
  }

  /** Returns prefetched records, or throws a partition's error. It never does both, so an error loses no records. */
  take(maxRecords: number): ConsumerRecord[] {
    const readyBefore = this.#ready.size;
    const records = this.#drain(maxRecords);
    if (records.length === 0 || this.#ready.size < readyBefore) this.sendRequests();
    // Sending may have found a partition without an offset.
    return records.length > 0 ? records : this.#drain(maxRecords);
  }

  /** Starts the requests that are due, without waiting for them. */
  sendRequests(): void {
    this.#askedAt = now();
    const uncommitted: PartitionState[] = [];
    const resets = new Map<string, PartitionState[]>();
    const fetches = new Map<FetchSession, PartitionState[]>();
    const buffered = new Set<FetchSession>();
    for (const state of this.#active) {
      if (state.nextTopicId !== undefined) this.#remember(state);
      state.enterRecreatedTopic();
      if (state.position === 'committed' && !this.#coordinator) state.position = state.fallback;
      if (state.busy || state.error) continue;
      if (state.position === 'committed') uncommitted.push(state);
      else if (state.position === 'none') this.#report(state, noOffset(state));
      else if (typeof state.position === 'string') append(resets, this.#cluster.leader(state), state);
      else if (state.paused) continue;
      else if (state.hasRecords) buffered.add(this.#route(state));
      else append(fetches, this.#route(state), state);
    }
    if (uncommitted.length > 0) void this.#run(uncommitted, (states, apply) => this.#readCommitted(states, apply));
    for (const [leader, due] of resets)
      void this.#run(due, (states, apply) => this.#listOffsets(leader, states, apply));
    for (const session of this.#sessions.values()) {
      const due = fetches.get(session) ?? [];
      if (buffered.has(session) || session.waiting || due.length + session.members.size === 0) continue;
      void this.#fetch(session, due);
    }
  }

  #route(state: PartitionState): FetchSession {
    if (state.replica && state.replica.until <= now()) state.replica = undefined;
    const endpoint = state.replica?.follower || this.#cluster.leader(state);
    const rack = state.replica?.follower === '' ? '' : this.#settings.rack;
    const key = `${endpoint} ${rack}`;
    const session = this.#sessions.get(key) ?? new FetchSession(endpoint, rack, (left) => this.#active.add(left));
    this.#sessions.set(key, session);
    return session;
  }

  #drain(maxRecords: number): ConsumerRecord[] {
    const records: ConsumerRecord[] = [];
    for (const state of this.#ready) {
      if (state.paused) continue;
      if (records.length === maxRecords || (state.error && records.length > 0)) break;
      throwPending(state);
      for (let record; records.length < maxRecords && (record = state.take());) records.push(record);
      if (!state.hasRecords) this.#ready.delete(state);
    }
    return records;
  }

  async #run(due: PartitionState[], request: (states: PartitionState[], apply: Apply) => Promise<void>): Promise<void> {
    const states = due.slice(0, MAX_PARTITIONS_PER_REQUEST);
    const versions = new Map(states.map((state) => [state, state.version]));
    const apply: Apply = (state, action) => {
      if (!versions.has(state)) return;
      state.busy = false;
      if (versions.get(state) === state.version) action();
      versions.delete(state);
    };
    for (const state of states) state.busy = true;
    for (const state of states) this.#expect(state);
    let failure: unknown;
    try {
      await request(states, apply);
    } catch (error) {
      failure = error;
    }
    if (versions.size > 0) {
      const error = amend(failure ?? 'The response omits a partition');
      for (const state of states) apply(state, () => this.#fail(state, error));
    }
    this.#settings.changed();
  }

  async #readCommitted(states: PartitionState[], apply: Apply): Promise<void> {
    const { offsets } = await this.#coordinator!.call(OffsetService.method.fetchOffsets, {
      partitions: states.map(targetOf),
      requireStable: true,
    });
    zip(states, offsets, apply, (state, { offset, topicId, error }) => {
      if (error) return this.#fail(state, fromPartitionError(error));
      if (offset !== undefined && topicId !== state.topicId) {
        return this.#fail(
          state,
          new BalsaError('UNKNOWN_TOPIC', `The offset of ${nameOf(state)} belongs to another topic id`),
        );
      }
      this.#cluster.progress.succeeded(nameOf(state));
      state.position = offset ?? state.resetOffset ?? state.fallback;
    });
  }

  async #listOffsets(endpoint: string, states: PartitionState[], apply: Apply): Promise<void> {
    const partitions = states.map((state) => ({
      target: targetOf(state),
      topicId: state.topicId,
      query:
        state.position === 'earliest'
          ? ({ case: 'earliest', value: true } as const)
          : ({ case: 'latest', value: true } as const),
    }));
    const request = { partitions, isolationLevel: this.#settings.isolationLevel };
    const superseded = () => states.some((state) => this.#cluster.hasLeft(state, endpoint));
    const { offsets } = await this.#cluster.call(FetchService.method.listOffsets, request, { endpoint, superseded });
    zip(states, offsets, apply, (state, { outcome }) => {
      if (outcome.case !== 'offset') return this.#reject(state, outcome.value);
      this.#cluster.progress.succeeded(nameOf(state));
      state.position = state.resetOffset = outcome.value;
    });
  }

  async #fetch(session: FetchSession, due: PartitionState[]): Promise<void> {
    const { endpoint, rack } = session;
    const added = due.slice(0, MAX_PARTITIONS_PER_REQUEST);
    if (session.members.size + added.length > MAX_SESSION_PARTITIONS) session.reset();
    const incremental = session.epoch > 0;
    // Forwarded requests cannot have a session.
    const direct = incremental || this.#cluster.reaches(endpoint);
    const maxWaitMs = incremental && added.length < due.length ? 0 : this.#settings.maxWaitMs;
    const partitions = added.map((state) => ({
      target: targetOf(state),
      topicId: state.topicId,
      offset: state.position as bigint,
    }));
    for (const state of added) this.#active.delete(state);
    const consistency = rack ? FetchConsistency.FOLLOWER : FetchConsistency.LEADER;
    const routing = { session: session.begin(added), noForward: true, rack, consistency };
    const request = { partitions, maxWaitMs, isolationLevel: this.#settings.isolationLevel, ...(direct && routing) };
    const dueAt = now() + maxWaitMs;
    const hasMoved = (state: PartitionState) => !state.replica?.follower && this.#cluster.hasLeft(state, endpoint);
    const options = {
      endpoint,
      direct,
      waitMs: maxWaitMs,
      maxBytes: (windowBytes: number) => Math.min(windowBytes, MAX_RESPONSE_BYTES),
      superseded: () => [...session.members.values()].some(hasMoved),
    };
    try {
      this.#onFetched(session, await this.#cluster.call(FetchService.method.fetch, request, options));
    } catch (thrown) {
      // An eviction says nothing about the partitions, so the full request follows at once.
      if (!incremental || !hasReason(thrown, 'FETCH_SESSION_NOT_FOUND')) {
        const error = amend(thrown);
        for (const state of session.members.values()) {
          this.#expect(state, dueAt);
          if (!fallBack(session, state, error)) this.#fail(state, error);
        }
      }
      session.reset();
    }
    this.#settings.changed();
  }

  #onFetched(session: FetchSession, response: FetchResponse): void {
    const filled = [];
    for (const { target, outcome } of response.partitions) {
      const state = target && session.members.get(nameOf(target));
      if (state) this.#applyFetched(session, state, outcome);
      if (state?.hasRecords) filled.push(state);
    }
    session.accept(response.sessionId);
    for (const state of filled) {
      this.#ready.add(state);
      this.#active.delete(state);
      this.#active.add(state);
    }
  }

  #applyFetched(session: FetchSession, state: PartitionState, outcome: FetchedPartition['outcome']): void {
    if (outcome.case !== 'data') {
      session.remove(state);
      if (!fallBack(session, state, errorOf(state, outcome.value))) this.#reject(state, outcome.value);
      return;
    }
    const { leaderEpoch, preferredReadReplica, records, nextOffset } = outcome.value;
    this.#cluster.progress.succeeded(nameOf(state));
    this.#cluster.observeEpoch(state, leaderEpoch);
    if (preferredReadReplica !== undefined) {
      const follower = this.#cluster.endpoint(preferredReadReplica);
      choose(state, follower === session.endpoint ? '' : follower);
      return session.remove(state);
    }
    const { position } = state;
    state.failures = 0;
    state.fill(records?.records ?? [], nextOffset);
    if (state.hasRecords || state.position !== position) session.remove(state);
  }

  #reject(state: PartitionState, rejection: PartitionError | undefined): void {
    const error = errorOf(state, rejection);
    const { autoOffsetReset } = this.#settings;
    if (error.reason === 'OFFSET_OUT_OF_RANGE' && autoOffsetReset !== 'none') {
      const message = `Resetting ${nameOf(state)} from offset ${state.position} to ${autoOffsetReset}: ${error.message}`;
      this.#cluster.warn(new BalsaError(error.reason, message, error));
      state.seek(autoOffsetReset);
    } else {
      this.#fail(state, error, rejection);
    }
  }

  /** Reports a permanent error, and keeps the partition out of requests for a backoff. */
  #fail(state: PartitionState, error: BalsaError, rejection?: PartitionError): void {
    const leader = this.#cluster.leader(state);
    Object.assign(this.#expect(state), { broker: leader, error });
    this.#cluster.redirect(state, rejection?.leader);
    state.busy = true;
    const recover = async () => {
      if (hasReason(error, 'UNKNOWN_TOPIC', 'UNKNOWN_PARTITION')) await this.#checkTopic(state);
      else if (!error.retriable) this.#report(state, error);
      await this.#cluster.backoff(++state.failures, error, undefined, () => this.#cluster.hasLeft(state, leader));
      state.busy = false;
      this.#settings.changed();
    };
    recover().catch((failure: unknown) => this.#report(state, amend(failure)));
  }

  #expect(state: PartitionState, since?: number): Attempts {
    // Only a poll repeats a request, so an application that does not poll has no work.
    const remains = () =>
      this.states.get(nameOf(state)) === state &&
      (state.busy || state.session !== undefined || (!state.paused && now() - this.#askedAt < IDLE_MS));
    return this.#cluster.progress.expect(nameOf(state), remains, since);
  }

  /** Distinguishes a lagging broker from a deleted or recreated topic. */
  async #checkTopic(state: PartitionState): Promise<void> {
    if (this.#settings.subscribed()) return;
    try {
      const { id, partitions } = await this.#cluster.confirm(state.topic, this.#cluster.limits());
      if (state.partition >= partitions) throw new BalsaError('UNKNOWN_PARTITION', `${nameOf(state)} no longer exists`);
      if (id === state.topicId) return;
      const message = `Topic ${state.topic} was deleted and created again, so the position in ${nameOf(state)} is reset`;
      this.#cluster.warn(new BalsaError('UNKNOWN_TOPIC', message));
      state.nextTopicId = id;
    } catch (thrown) {
      const error = amend(thrown);
      if (!error.retriable) this.#report(state, error);
    }
  }

  #report(state: PartitionState, error: BalsaError): void {
    if (this.states.get(nameOf(state)) !== state) return;
    state.error = error;
    this.#ready.add(state);
    this.#settings.changed();
  }
}

/** Throws a partition's pending error, once. */
export function throwPending(state: PartitionState): void {
  const { error } = state;
  state.error = undefined;
  if (error) throw error;
}

function choose(state: PartitionState, follower: string): void {
  state.replica = { follower, until: now() + (follower ? FOLLOWER_MS : LEADER_ONLY_MS) };
}

/**
 * Returns true if the fetch is to be repeated without the rack. Only a leader's error may reset or fail the partition.
 */
function fallBack(session: FetchSession, state: PartitionState, error: BalsaError): boolean {
  if (!session.rack || (!state.replica && error.retriable)) return false;
  choose(state, '');
  return true;
}

function errorOf(state: PartitionState, rejection: PartitionError | undefined): BalsaError {
  return rejection ? fromPartitionError(rejection) : amend(`The response has no result for ${nameOf(state)}`);
}

function noOffset(state: PartitionState): BalsaError {
  return new BalsaError('NO_OFFSET', `${nameOf(state)} has no committed offset. Call seek, or change autoOffsetReset.`);
}

/** Responses list the partitions in the order of the request. */
function zip<T>(
  states: PartitionState[],
  results: T[],
  apply: Apply,
  action: (state: PartitionState, result: T) => void,
): void {
  states.forEach((state, index) => {
    const result = results[index];
    if (result) apply(state, () => action(state, result));
  });
}

function append<K, V>(groups: Map<K, V[]>, key: K, value: V): void {
  const group = groups.get(key);
  if (group) group.push(value);
  else groups.set(key, [value]);
}
