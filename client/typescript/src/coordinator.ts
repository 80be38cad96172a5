import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import type { Cluster } from './cluster.js';
import { amend } from './errors.js';
import { GroupService } from './gen/balsa/v1/group_pb.js';
import { TransactionService } from './gen/balsa/v1/transaction_pb.js';
import { now, type Limits } from './sync.js';
import type { CallOptions } from './transport.js';

const LOOKUP_INTERVAL_MS = 500;

/** Routes the requests of one group or transactional id to its coordinator. They must be safe to repeat. */
export class Coordinator {
  readonly name: string;
  readonly #cluster: Cluster;
  readonly #kind: 'group' | 'transactionalId';
  #endpoint = '';
  #term = 0;
  #stale = true;
  #lookUpAt = 0;

  constructor(cluster: Cluster, kind: 'group' | 'transactionalId', name: string) {
    this.#cluster = cluster;
    this.#kind = kind;
    this.name = name;
  }

  /** Sends a request once, with the group or transactional id filled in. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const { deadline, signal } = options;
    if (this.#stale) {
      await this.#lookUp({ deadline, signal }).catch((error) => {
        throw amend(error, { definitelyNotWritten: true });
      });
    }
    const endpoint = this.#endpoint;
    try {
      const routing = { endpoint, superseded: () => this.#hasLeft(endpoint) };
      return await this.#cluster.call(method, { ...request, [this.#kind]: this.name }, { ...options, ...routing });
    } catch (error) {
      const { metadata, retriable } = amend(error);
      if (metadata.leader_endpoint) this.#learn(metadata.leader_endpoint, Number(metadata.leader_epoch));
      if (retriable && endpoint === this.#endpoint) this.#stale = true;
      throw error;
    }
  }

  /** Sends a request with retries. */
  request<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    limits: Limits,
  ): Promise<MessageShape<O>> {
    let endpoint = '';
    const attempt = () => this.call(method, request, limits).finally(() => (endpoint = this.#endpoint));
    return this.#cluster.retry(limits, attempt, () => this.#hasLeft(endpoint));
  }

  /** Also looks for a new coordinator in the background. */
  #hasLeft(endpoint: string): boolean {
    if (endpoint !== this.#endpoint) return true;
    // The waiting request reports any lasting failure.
    if (now() >= this.#lookUpAt) this.#lookUp({}).catch(() => {});
    return false;
  }

  async #lookUp(options: CallOptions): Promise<void> {
    this.#lookUpAt = now() + LOOKUP_INTERVAL_MS;
    const { findTransactionCoordinator } = TransactionService.method;
    const { coordinator } = await (this.#kind === 'group'
      ? this.#cluster.call(GroupService.method.findCoordinator, { group: this.name }, options)
      : this.#cluster.call(findTransactionCoordinator, { transactionalId: this.name }, options));
    if (coordinator && coordinator.leaderId >= 0) this.#learn(coordinator.endpoint, coordinator.leaderEpoch);
  }

  /** The endpoint is empty if the coordinator lacks the client's listener. Other brokers forward to it then. */
  #learn(endpoint: string, term: number): void {
    if (term >= this.#term) [this.#endpoint, this.#term, this.#stale] = [endpoint, term, false];
  }
}
