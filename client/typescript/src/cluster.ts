import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { signalOf, type Cancellable } from './cancellation.js';
import { amend, BalsaError, hasReason } from './errors.js';
import type { LeaderHint } from './gen/balsa/v1/common_pb.js';
import { MetadataService, type GetMetadataResponse, type TopicMetadata } from './gen/balsa/v1/metadata_pb.js';
import { TopicService } from './gen/balsa/v1/topic_pb.js';
import { duration, integer, MAX_INT32, type ClientOptions } from './options.js';
import { Progress } from './progress.js';
import type { TopicPartition } from './records.js';
import { RetryBudget } from './retry-budget.js';
import { now, type Limits } from './sync.js';
import { Transport, type CallOptions } from './transport.js';
import { fromPartitionError } from './wire-errors.js';

const METADATA_MAX_AGE_MS = 30_000;
const METADATA_MIN_AGE_MS = 250;
const REFRESH_OVERDUE_MS = 1_000;
const LOOKUP_INTERVAL_MS = 500;
const LEADER_POLL_MS = 100;

export interface Topic {
  readonly id: string;
  readonly partitions: number;
}

interface CachedTopic extends Topic {
  readonly leaders: (LeaderHint | undefined)[];
  /** The id of the deleted topic that had this name, which a lagging broker may still report. */
  readonly previousId: string | undefined;
  /** Bounds the refreshes that find no new leader. */
  readonly refreshes: RetryBudget;
  refreshedAt: number;
  refreshing?: boolean;
  stale: boolean;
}

/** A client's view of one cluster: its id, topics and leaders, and the retry policy for requests. */
export class Cluster {
  readonly requestTimeoutMs: number;
  readonly warn: (warning: BalsaError) => void;
  readonly progress: Progress;
  readonly #apiTimeoutMs: number;
  readonly #transport: Transport;
  readonly #topics = new Map<string, CachedTopic>();
  readonly #retryBudgets = new Map<string, RetryBudget>();
  #endpoints = new Map<number, string>();
  #id: string | undefined;
  #controller = { id: -1, metadataVersion: 0n };
  /** The addresses of the brokers that the latest metadata calls dead. */
  #dead = new Set<string>();
  /** Counts the new leaders and controllers that metadata has shown. */
  #failovers = 0;
  #lookUpAt = 0;

  constructor(options: ClientOptions) {
    this.requestTimeoutMs = integer('requestTimeoutMs', options.requestTimeoutMs ?? 10_000, 1, MAX_INT32);
    this.#apiTimeoutMs = duration('apiTimeoutMs', options.apiTimeoutMs ?? 60_000);
    this.warn = options.onWarning ?? ((warning) => process.emitWarning(warning));
    this.progress = new Progress(this.warn);
    this.#transport = new Transport(options, this.requestTimeoutMs, this.warn);
  }

  /** The limits of an operation that starts now. */
  limits(options?: Cancellable): Limits {
    return { deadline: now() + this.#apiTimeoutMs, signal: signalOf(options) };
  }

  /** Sends a request once. It carries the id of the first cluster seen, so that another cluster rejects it. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const { deadline, signal } = options;
    // Naming a topic keeps the response small; an empty list would describe them all.
    const clusterId = this.#id ?? (await this.metadata(['__groups'], { deadline, signal })).clusterId;
    return this.#transport.call(method, { ...request, clusterId }, options);
  }

  /** Sends a request that is safe to repeat, with retries. */
  request<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    limits: Limits,
  ): Promise<MessageShape<O>> {
    return this.retry(limits, () => this.call(method, request, { ...limits, superseded: this.failover() }));
  }

  /**
   * Returns `superseded` for a call that any broker may forward: true once its broker is dead, or the controller or a
   * leader of the topic has changed.
   */
  failover(topic = '__groups'): (broker: string) => boolean {
    const [before, formerlyDead] = [this.#failovers, this.#dead];
    return (broker) => {
      if (now() >= this.#lookUpAt) {
        this.#lookUpAt = now() + LOOKUP_INTERVAL_MS;
        // The waiting request reports any lasting failure.
        this.metadata([topic], {}).catch(() => {});
      }
      // Only metadata from after the start of the call counts, since the broker may have returned.
      return this.#failovers > before || (this.#dead !== formerlyDead && this.#dead.has(broker));
    };
  }

  /** Repeats an attempt until it succeeds, fails permanently or reaches its limits. See `backoff` for `moved`. */
  async retry<T>(limits: Limits, attempt: () => Promise<T>, moved?: () => boolean): Promise<T> {
    let definitelyNotWritten = true;
    for (let failures = 1; ; failures++) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof BalsaError)) throw error;
        definitelyNotWritten &&= error.definitelyNotWritten;
        if (!error.retriable) throw amend(error, { definitelyNotWritten });
        await this.backoff(failures, error, limits, moved).catch((stopped: unknown) => {
          throw amend(stopped, { definitelyNotWritten });
        });
        if (now() >= limits.deadline) {
          const message = `Timed out after ${failures} attempts. The last error was ${error.reason}: ${error.message}`;
          throw new BalsaError('TIMEOUT', message, { definitelyNotWritten, cause: error });
        }
      }
    }
  }

  /**
   * Waits exponentially longer, up to about 1 s, with jitter, or until the leader has `moved`. Rejects when closed or
   * cancelled.
   */
  async backoff(
    failures: number,
    error: BalsaError,
    { deadline, signal }: Limits = { deadline: Infinity },
    moved?: () => boolean,
  ): Promise<void> {
    this.observeFailure(error);
    const delayMs = Math.max(Math.min(10 * 2 ** failures, 1_000), error.retryAfterMs) * (1 + Math.random() / 4);
    const until = Math.min(now() + delayMs, deadline);
    const polls = moved && (isLeaderless(error) || error.reason === 'NETWORK');
    do await this.#transport.sleep(Math.min(until - now(), polls ? LEADER_POLL_MS : Infinity), signal);
    while (polls && now() < until && !moved());
  }

  /** Notes an error after which the request will be repeated. */
  observeFailure(error: BalsaError): void {
    if (isLeaderless(error)) this.#transport.foundNoLeader();
  }

  /** Returns the budget for the writes that are resent to a leader because it was overloaded. */
  retryBudget(endpoint: string): RetryBudget {
    let budget = this.#retryBudgets.get(endpoint);
    if (!budget) this.#retryBudgets.set(endpoint, (budget = new RetryBudget()));
    return budget;
  }

  /** Fetches and caches a broker's metadata for some topics, or for all. */
  async metadata(topics: string[], options: CallOptions, create = false): Promise<GetMetadataResponse> {
    const request = { topics, allowAutoTopicCreation: create };
    const response = await this.#transport
      .call(MetadataService.method.getMetadata, request, options)
      .catch((error: unknown) => {
        // The write that needs the metadata has not been sent.
        throw error instanceof BalsaError ? amend(error, { definitelyNotWritten: true }) : error;
      });
    if (response.clusterId === '') throw new BalsaError('NO_LEADER', 'The broker has not joined a cluster yet');
    this.#id ??= response.clusterId;
    if (response.clusterId !== this.#id) {
      const message = `Expected cluster ${this.#id}, but a broker belongs to ${response.clusterId}. Create a new client.`;
      throw new BalsaError('WRONG_CLUSTER', message);
    }
    this.#endpoints = new Map(response.brokers.map(({ id, endpoint }) => [id, endpoint]));
    this.#transport.setBrokers(response.brokers.map((broker) => broker.endpoint).filter(Boolean));
    const { controllerId, metadataVersion, brokers } = response;
    // A broker without a controller may be the isolated one.
    if (controllerId >= 0 && metadataVersion >= this.#controller.metadataVersion) {
      if (this.#controller.id >= 0 && this.#controller.id !== controllerId) this.#failovers++;
      this.#controller = { id: controllerId, metadataVersion };
      this.#dead = new Set(brokers.filter(({ alive }) => !alive).map(({ endpoint }) => endpoint));
    }
    for (const topic of response.topics) this.#cache(topic);
    return response;
  }

  /** Returns a topic from the cache if it has the partition, and otherwise looks it up. */
  async topic(name: string, limits: Limits, { partition = 0, create = false } = {}): Promise<Topic> {
    let topic: Topic | undefined = this.#cached(name);
    if (topic && partition < topic.partitions) return topic;
    topic = await this.retry(limits, async () => {
      const error = (await this.metadata([name], limits, create)).creationErrors[name];
      if (error) throw fromPartitionError(error);
      const known = this.#topics.get(name);
      return known && partition < known.partitions ? known : this.confirm(name, limits);
    });
    if (partition < topic.partitions) return topic;
    throw new BalsaError(
      'UNKNOWN_PARTITION',
      `Topic ${name} has ${topic.partitions} partitions, so no partition ${partition}`,
    );
  }

  /** Asks the controller, since a broker's own metadata may lack a new topic or partition. */
  async confirm(name: string, limits: Limits): Promise<Topic> {
    try {
      const { topic } = await this.call(TopicService.method.getTopic, { name }, limits);
      return this.#cache(topic!);
    } catch (error) {
      if (hasReason(error, 'UNKNOWN_TOPIC')) this.#topics.delete(name);
      throw amend(error, { definitelyNotWritten: true });
    }
  }

  /** Returns the endpoint of the partition's last known leader, or an empty string. */
  leader({ topic, partition }: TopicPartition): string {
    return this.#cached(topic)?.leaders[partition]?.endpoint ?? '';
  }

  /** Returns whether the partition has another leader than this one, and otherwise looks for one in the background. */
  hasLeft(target: TopicPartition, leader: string): boolean {
    if (this.leader(target) === leader) this.redirect(target);
    return this.leader(target) !== leader;
  }

  /** Returns how many bytes a write to the partition should have at most, to suit the link. */
  uploadBytes(target: TopicPartition): number {
    return this.#transport.uploadBytes(this.leader(target));
  }

  /** Returns a broker's address, or an empty string. */
  endpoint(brokerId: number): string {
    return this.#endpoints.get(brokerId) ?? '';
  }

  reaches(endpoint: string): boolean {
    return this.#transport.reaches(endpoint);
  }

  /** Records that a request for the partition failed. Without a usable hint, the metadata is refreshed soon. */
  redirect({ topic, partition }: TopicPartition, hint?: LeaderHint): void {
    const cached = this.#topics.get(topic);
    if (!cached) return;
    const isNews = hint?.endpoint && hint.leaderEpoch > (cached.leaders[partition]?.leaderEpoch ?? -1);
    if (isNews && partition < cached.partitions) cached.leaders[partition] = hint;
    else cached.stale = true;
  }

  /** Notices from a forwarded response that the leader has changed. */
  observeEpoch(target: TopicPartition, leaderEpoch: number): void {
    const leader = this.#topics.get(target.topic)?.leaders[target.partition];
    if (!leader?.endpoint || leader.leaderEpoch < leaderEpoch) this.redirect(target);
  }

  close(): void {
    this.progress.close();
    this.#transport.close();
  }

  #cached(name: string): CachedTopic | undefined {
    const topic = this.#topics.get(name);
    const minAgeMs = topic?.refreshing ? REFRESH_OVERDUE_MS : METADATA_MIN_AGE_MS;
    if (
      topic &&
      now() - topic.refreshedAt > (topic.stale ? minAgeMs : METADATA_MAX_AGE_MS) &&
      topic.refreshes.tryAcquire()
    ) {
      topic.refreshedAt = now();
      topic.stale = false;
      topic.refreshing = true;
      // The requests that use the topic report any lasting failure.
      this.metadata([name], {})
        .catch(() => (topic.stale = true))
        .finally(() => (topic.refreshing = false));
    }
    return topic;
  }

  #cache({ name, topicId, partitions }: TopicMetadata): CachedTopic {
    const old = this.#topics.get(name);
    if (old?.previousId === topicId) return old;
    const same = old?.id === topicId;
    const leaders = same ? old.leaders : [];
    const hasNewLeader = partitions.some(
      ({ partition, leader }) => leader?.endpoint && leader.leaderEpoch > (leaders[partition]?.leaderEpoch ?? 0),
    );
    if (same && hasNewLeader) this.#failovers++;
    const refreshes = same && !hasNewLeader ? old.refreshes : new RetryBudget({ capacity: 40, perSecond: 1 });
    for (const { partition, leader } of partitions) leaders[partition] = newer(leaders[partition], leader);
    const previousId = same ? old.previousId : old?.id;
    const topic = {
      id: topicId,
      partitions: leaders.length,
      leaders,
      previousId,
      refreshes,
      refreshedAt: now(),
      stale: false,
    };
    this.#topics.set(name, topic);
    return topic;
  }
}

function isLeaderless(error: BalsaError): boolean {
  return hasReason(error, 'NO_LEADER', 'NOT_LEADER', 'NOT_COORDINATOR', 'QUORUM_LOST', 'LEADERSHIP_LOST');
}

function newer(known: LeaderHint | undefined, hint: LeaderHint | undefined): LeaderHint | undefined {
  // A leader without the client's listener has no address, and other brokers forward to it.
  if (hint && hint.leaderId >= 0 && hint.leaderEpoch > (known?.leaderEpoch ?? 0)) return hint;
  return hint?.endpoint && hint.leaderEpoch >= (known?.leaderEpoch ?? 0) ? hint : known;
}
