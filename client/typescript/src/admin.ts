import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { aclFromWire, aclToWire, type Acl, type Quota } from './access.js';
import type { Cancellable } from './cancellation.js';
import { Cluster } from './cluster.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { FetchService } from './gen/balsa/v1/fetch_pb.js';
import { GroupService, GroupState } from './gen/balsa/v1/group_pb.js';
import type { TopicMetadata } from './gen/balsa/v1/metadata_pb.js';
import { OffsetService } from './gen/balsa/v1/offset_pb.js';
import { PartitionService } from './gen/balsa/v1/partition_pb.js';
import { SecurityService } from './gen/balsa/v1/security_pb.js';
import { TopicService } from './gen/balsa/v1/topic_pb.js';
import { TransactionService, TransactionState } from './gen/balsa/v1/transaction_pb.js';
import type { TransactionDescription as WireTransaction } from './gen/balsa/v1/transaction_pb.js';
import {
  checkOptions,
  checkType,
  checkTypes,
  integer,
  isolation,
  MAX_INT32,
  oneOf,
  type ClientOptions,
  type IsolationLevel,
} from './options.js';
import { checkPartition, targetOf, type PartitionOffset, type TopicPartition } from './records.js';
import { fromPartitionError } from './wire-errors.js';

export interface NewTopic {
  /** Default: 1. */
  partitions?: number;
  /** Default: 3, or the number of brokers if that is lower. */
  replicationFactor?: number;
  /** Topic options, such as `retention.ms`. */
  configs?: Record<string, string>;
}

export interface TopicDescription {
  name: string;
  /** A topic that is created again under the same name has another id. */
  id: string;
  /** `leader` is a broker id, or -1 if there is none. */
  partitions: { partition: number; leader: number; replicas: number[] }[];
  /** All topic options, including defaults. */
  configs: Record<string, string>;
}

export interface GroupDescription {
  state: 'empty' | 'reconciling' | 'stable';
  members: { memberId: string; clientId: string; partitions: TopicPartition[] }[];
}

export interface PartitionLag extends TopicPartition {
  /** Undefined if the group has not committed an offset; the lag then counts from the start of the log. */
  committedOffset: bigint | undefined;
  highWatermark: bigint;
  lag: bigint;
}

/** A transactional id and its latest transaction. */
export interface TransactionDescription {
  transactionalId: string;
  state: keyof typeof TransactionState;
  producerId: bigint;
  producerEpoch: number;
  timeoutMs: number;
  /** Milliseconds since 1970; undefined if no transaction is open. */
  startedAt: number | undefined;
  /** Those of the open transaction. `listTransactions` leaves it empty. */
  partitions: TopicPartition[];
  /** The highest sequence of `Producer.writeTransaction`, or 0. */
  lastSequence: bigint;
}

/**
 * Manages topics, groups, transactions, users, ACLs and quotas. Operations are retried until `apiTimeoutMs`. One that is
 * unsafe to repeat fails as soon as its outcome is unknown, with `definitelyNotWritten` false. A `signal` ends
 * the retries, but cannot take back a change that was sent.
 */
export class Admin implements AsyncDisposable {
  readonly #cluster: Cluster;

  constructor(options: ClientOptions) {
    checkOptions(options, {});
    this.#cluster = new Cluster(options);
  }

  /** Resolves when the partitions have leaders. Rejects with `TOPIC_EXISTS` if the name is taken. */
  async createTopic(name: string, options: NewTopic & Cancellable = {}): Promise<TopicDescription> {
    checkTypes(options, {
      partitions: 'number',
      replicationFactor: 'number',
      configs: 'object',
      signal: 'AbortSignal',
    });
    const { partitions, replicationFactor, configs, signal } = options;
    if (partitions !== undefined) integer('partitions', partitions, 1, MAX_INT32);
    if (replicationFactor !== undefined) integer('replicationFactor', replicationFactor, 1, MAX_INT32);
    return describe(
      await this.#change(TopicService.method.createTopic, { name, partitions, replicationFactor, configs }, { signal }),
    );
  }

  async describeTopic(name: string, options?: Cancellable): Promise<TopicDescription> {
    return describe(await this.#request(TopicService.method.getTopic, { name }, options));
  }

  /** Returns the sorted names of all topics except internal ones. */
  async listTopics(options?: Cancellable): Promise<string[]> {
    const pages = await allPages((pageToken) => this.#request(TopicService.method.listTopics, { pageToken }, options));
    return pages.flatMap((page) => page.topics.map((topic) => topic.name));
  }

  /** Atomically sets topic options. Null resets an option to its default. */
  async alterTopic(name: string, configs: Record<string, string | null>, options?: Cancellable): Promise<void> {
    const entries = Object.entries(configs);
    await this.#request(
      TopicService.method.alterTopic,
      {
        name,
        setConfigs: Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== null)),
        deleteConfigs: entries.filter(([, value]) => value === null).map(([key]) => key),
      },
      options,
    );
  }

  /** Grows a topic to `total` partitions, which changes the partition of most keys. */
  async addPartitions(name: string, total: number, options?: Cancellable): Promise<void> {
    await this.#change(
      TopicService.method.addPartitions,
      { name, partitions: integer('total', total, 1, MAX_INT32) },
      options,
    );
  }

  async deleteTopic(name: string, options?: Cancellable): Promise<void> {
    await this.#change(TopicService.method.deleteTopic, { name }, options);
  }

  /** Permanently deletes the records before an offset, and returns the new log start offset. */
  async deleteRecords(partition: TopicPartition, beforeOffset: bigint, options?: Cancellable): Promise<bigint> {
    if (beforeOffset < 0n) throw new RangeError(`beforeOffset must be at least 0, not ${beforeOffset}`);
    const request = { target: checkPartition(partition), beforeOffset };
    return (await this.#request(PartitionService.method.deleteRecords, request, options)).logStartOffset;
  }

  /**
   * Returns the log start offset, the high watermark, or the first offset at or after a time (-1 if there is none).
   * With `read_committed`, the last stable offset takes the place of the high watermark.
   */
  async listOffset(
    partition: TopicPartition,
    at: 'earliest' | 'latest' | Date,
    isolationLevel?: IsolationLevel,
    options?: Cancellable,
  ): Promise<bigint> {
    const query =
      at instanceof Date
        ? { case: 'timestampMs' as const, value: BigInt(at.getTime()) }
        : { case: oneOf('at', at, ['earliest', 'latest']), value: true };
    const limits = this.#cluster.limits(options);
    const target = checkPartition(partition);
    return this.#cluster.retry(limits, async () => {
      const request = { partitions: [{ target, query }], isolationLevel: isolation(isolationLevel) };
      const call = { ...limits, superseded: this.#cluster.failover(target.topic) };
      const outcome = (await this.#cluster.call(FetchService.method.listOffsets, request, call)).offsets[0]?.outcome;
      if (outcome?.case === 'offset') return outcome.value;
      if (outcome?.case !== 'error') throw amend('The response has no offset');
      const error = fromPartitionError(outcome.value);
      if (!hasReason(error, 'UNKNOWN_TOPIC', 'UNKNOWN_PARTITION')) throw error;
      throw amend(error, {
        retriable: target.partition < (await this.#cluster.confirm(target.topic, limits)).partitions,
      });
    });
  }

  /** Returns the sorted names of all groups. It fails rather than omit those of an unreachable coordinator. */
  async listGroups(options?: Cancellable): Promise<string[]> {
    const limits = this.#cluster.limits(options);
    const pages = await allPages((pageToken) =>
      this.#cluster.retry(limits, async () => {
        const page = await this.#cluster.call(GroupService.method.listGroups, { pageToken }, limits);
        if (page.unreachablePartitions.length > 0)
          throw new BalsaError('NO_LEADER', 'A group coordinator is unreachable');
        return page;
      }),
    );
    return pages.flatMap((page) => page.groups.map((listing) => listing.group));
  }

  async describeGroup(group: string, options?: Cancellable): Promise<GroupDescription> {
    const { state, members } = await this.#request(GroupService.method.describeGroup, { group }, options);
    return {
      state: state === GroupState.EMPTY ? 'empty' : state === GroupState.STABLE ? 'stable' : 'reconciling',
      members: members.map(({ memberId, clientId, assigned }) => ({
        memberId,
        clientId,
        partitions: assigned.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))),
      })),
    };
  }

  /** Returns the committed offsets of a group; none if it does not exist. A transaction's appear after its marker. */
  async groupOffsets(group: string, options?: Cancellable): Promise<PartitionOffset[]> {
    const { offsets } = await this.#request(OffsetService.method.fetchOffsets, { group }, options);
    return offsets.flatMap(({ target, offset }) => (offset === undefined ? [] : { ...targetOf(target!), offset }));
  }

  /** Returns the lag in records of each partition that the group owns or has committed. */
  async groupLag(group: string, options?: Cancellable): Promise<PartitionLag[]> {
    const limits = this.#cluster.limits(options);
    return this.#cluster.retry(limits, async () => {
      const { partitions } = await this.#cluster.call(GroupService.method.getGroupLag, { group }, limits);
      return partitions.map(({ target, committedOffset, highWatermark, lagRecords, error }) => {
        if (error) throw fromPartitionError(error);
        return { ...targetOf(target!), committedOffset, highWatermark, lag: lagRecords };
      });
    });
  }

  /** Deletes a group and its offsets. Rejects with `GROUP_NOT_EMPTY` if it has members. */
  async deleteGroup(group: string, options?: Cancellable): Promise<void> {
    await this.#change(GroupService.method.deleteGroup, { group }, options);
  }

  /** Returns all transactional ids, in order. */
  async listTransactions(options?: Cancellable): Promise<TransactionDescription[]> {
    const pages = await allPages(async (startAfter) => {
      const page = await this.#request(TransactionService.method.listTransactions, { startAfter }, options);
      return { ...page, nextPageToken: page.nextStartAfter };
    });
    return pages.flatMap((page) => page.transactions.map(describeTransaction));
  }

  /** Rejects with `UNKNOWN_TRANSACTIONAL_ID` if the id was never used or has expired. */
  async describeTransaction(transactionalId: string, options?: Cancellable): Promise<TransactionDescription> {
    const { transaction } = await this.#request(
      TransactionService.method.describeTransaction,
      { transactionalId },
      options,
    );
    return describeTransaction(transaction!);
  }

  /** Aborts the id's open transaction, as its timeout would. Returns false if there is none. */
  async abortTransaction(transactionalId: string, options?: Cancellable): Promise<boolean> {
    return (await this.#change(TransactionService.method.abortTransaction, { transactionalId }, options)).aborted;
  }

  /** Returns the identity that the brokers give this client, such as `User:alice`. */
  async principal(options?: Cancellable): Promise<string> {
    return (await this.#request(SecurityService.method.getPrincipal, {}, options)).principal;
  }

  /** Creates a user, or replaces its password. Clients with the old password lose their access. */
  async setUser(name: string, password: string, options?: Cancellable): Promise<void> {
    await this.#change(SecurityService.method.setUser, { name, password }, options);
  }

  /** Keeps the ACLs and the quota of the user's principal. Rejects with `UNKNOWN_USER`. */
  async deleteUser(name: string, options?: Cancellable): Promise<void> {
    await this.#change(SecurityService.method.deleteUser, { name }, options);
  }

  /** Returns the sorted names of the users that have a password. */
  async listUsers(options?: Cancellable): Promise<string[]> {
    return (await this.#request(SecurityService.method.listUsers, {}, options)).users.map(({ name }) => name);
  }

  /** Atomically adds 1 to 1,000 ACLs, ignoring those that exist. */
  async createAcls(acls: readonly Acl[], options?: Cancellable): Promise<void> {
    await this.#change(SecurityService.method.createAcls, { acls: acls.map(aclToWire) }, options);
  }

  /** Atomically removes 1 to 1,000 ACLs, ignoring those that do not exist. */
  async deleteAcls(acls: readonly Acl[], options?: Cancellable): Promise<void> {
    await this.#change(SecurityService.method.deleteAcls, { filters: acls.map(aclToWire) }, options);
  }

  /** Returns the ACLs that name exactly this principal, or all. */
  async listAcls(principal = '', options?: Cancellable): Promise<Required<Acl>[]> {
    checkType('principal', principal, 'string');
    const pages = await allPages((pageToken) =>
      this.#request(SecurityService.method.listAcls, { filter: { principal }, pageToken }, options),
    );
    return pages.flatMap((page) => page.acls.map(aclFromWire));
  }

  /** Sets rates for `User:NAME`, or the defaults for `User:*`. 0 removes a rate; an absent one stays unchanged. */
  async setQuota(principal: string, rates: Quota, options?: Cancellable): Promise<void> {
    checkTypes(rates, { produceBytesPerSecond: 'number', fetchBytesPerSecond: 'number' }, 'a rate');
    const rate = (name: keyof Quota) => (rates[name] === undefined ? undefined : BigInt(integer(name, rates[name], 0)));
    await this.#change(
      SecurityService.method.setQuota,
      {
        quota: {
          principal,
          produceBytesPerSecond: rate('produceBytesPerSecond'),
          fetchBytesPerSecond: rate('fetchBytesPerSecond'),
        },
      },
      options,
    );
  }

  /** Returns the quotas by principal. */
  async listQuotas(options?: Cancellable): Promise<Map<string, Quota>> {
    const { quotas } = await this.#request(SecurityService.method.listQuotas, {}, options);
    const rate = (value: bigint | undefined) => (value ? Number(value) : undefined);
    return new Map(
      quotas.map(({ principal, produceBytesPerSecond, fetchBytesPerSecond }) => [
        principal,
        { produceBytesPerSecond: rate(produceBytesPerSecond), fetchBytesPerSecond: rate(fetchBytesPerSecond) },
      ]),
    );
  }

  /** Closes the connections. Operations in flight fail with `CLOSED`. */
  async close(): Promise<void> {
    this.#cluster.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #request<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: Cancellable | undefined,
  ): Promise<MessageShape<O>> {
    return this.#cluster.request(method, request, this.#cluster.limits(options));
  }

  #change<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: Cancellable | undefined,
  ): Promise<MessageShape<O>> {
    const limits = this.#cluster.limits(options);
    return this.#cluster.retry(limits, () =>
      this.#cluster.call(method, request, { ...limits, once: true }).catch((error: unknown) => {
        throw error instanceof BalsaError && !error.definitelyNotWritten ? amend(error, { retriable: false }) : error;
      }),
    );
  }
}

type Configs = Record<string, string>;

function describe(response: { topic?: TopicMetadata; configs: Configs; defaultConfigs: Configs }): TopicDescription {
  const { name, topicId, partitions } = response.topic!;
  return {
    name,
    id: topicId,
    partitions: partitions.map(({ partition, leader, replicas }) => ({
      partition,
      leader: leader?.leaderId ?? -1,
      replicas,
    })),
    configs: { ...response.defaultConfigs, ...response.configs },
  };
}

function describeTransaction(message: WireTransaction): TransactionDescription {
  return {
    transactionalId: message.transactionalId,
    state: (TransactionState[message.state] ?? 'UNSPECIFIED') as TransactionDescription['state'],
    producerId: message.producerId,
    producerEpoch: message.producerEpoch,
    timeoutMs: message.transactionTimeoutMs,
    startedAt: message.startedAtMs === undefined ? undefined : Number(message.startedAtMs),
    partitions: message.partitions.map(targetOf),
    lastSequence: message.lastSequence,
  };
}

async function allPages<Page extends { nextPageToken: string }>(
  read: (token: string) => Promise<Page>,
): Promise<Page[]> {
  const pages = [await read('')];
  for (let token; (token = pages.at(-1)!.nextPageToken);) pages.push(await read(token));
  return pages;
}
