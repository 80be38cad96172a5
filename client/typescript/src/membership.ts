import { randomUUID } from 'node:crypto';
import type { Cluster } from './cluster.js';
import type { Coordinator } from './coordinator.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { GroupService, type GroupPartitions } from './gen/balsa/v1/group_pb.js';
import { now } from './sync.js';

export interface MemberSettings {
  readonly subscription: { topics: string[]; topicPattern: string };
  readonly instanceId: string;
  readonly clientId: string;
  readonly assignor: string;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly rebalanceTimeoutMs: number;
}

export interface Assignment {
  readonly epoch: bigint;
  readonly topics: GroupPartitions[];
}

interface MemberHost {
  /** How long the application has been away from `poll`. */
  idleMs(): number;
  /** Called when the assignment, the session or `ended` has changed. */
  changed(): void;
}

/** The life of one member id: joins, sends heartbeats in the background, and leaves. See docs/reference/group-protocol.md. */
export class Membership {
  readonly memberId = randomUUID();
  readonly settings: MemberSettings;
  /** The coordinator's latest assignment. Its epoch is 0 until the member has joined. */
  assignment: Assignment = { epoch: 0n, topics: [] };
  /** Why the member is no longer in the group. If the error is retriable, the consumer may join with a new id. */
  ended: BalsaError | undefined;
  readonly #cluster: Cluster;
  readonly #coordinator: Coordinator;
  readonly #host: MemberHost;
  readonly #previousEpoch: bigint;
  #acknowledgedEpoch = 0n;
  #sessionEndsAt = 0;
  #heartbeat = new AbortController();

  /** `previousEpoch` is the last epoch of the member that this one replaces after an error, or 0. */
  constructor(
    cluster: Cluster,
    coordinator: Coordinator,
    settings: MemberSettings,
    previousEpoch: bigint,
    host: MemberHost,
  ) {
    this.#cluster = cluster;
    this.#coordinator = coordinator;
    this.settings = settings;
    this.#previousEpoch = previousEpoch;
    this.#host = host;
    this.#run().catch((error: unknown) => this.#end(amend(error)));
  }

  /** False if the coordinator may have given the partitions to another member. */
  get inSession(): boolean {
    return !this.ended && now() < this.#sessionEndsAt;
  }

  get needsRebalance(): boolean {
    return this.ended !== undefined || this.assignment.epoch !== this.#acknowledgedEpoch;
  }

  get lastEpoch(): bigint {
    return this.assignment.epoch || this.#previousEpoch;
  }

  /** Confirms that the consumer has released all partitions outside this assignment. */
  acknowledge({ epoch }: Assignment): void {
    this.#acknowledgedEpoch = epoch;
    this.#heartbeat.abort();
  }

  /** Leaves the group. After a failure, the coordinator removes the member when its session expires. */
  async leave(cause: string, keepPartitions = false): Promise<void> {
    if (this.ended) return;
    this.#end(
      new BalsaError('UNKNOWN_MEMBER', `The consumer left group ${this.#coordinator.name}: ${cause}`, {
        retriable: true,
      }),
    );
    const request = { memberId: this.memberId, memberEpoch: this.assignment.epoch, cause, keepPartitions };
    try {
      await this.#coordinator.request(GroupService.method.leaveGroup, request, {
        deadline: now() + this.#cluster.requestTimeoutMs,
      });
    } catch (error) {
      if (!hasReason(error, 'UNKNOWN_MEMBER', 'UNKNOWN_GROUP', 'CLOSED')) this.#cluster.warn(amend(error));
    }
  }

  async #run(): Promise<void> {
    const subject = `group ${this.#coordinator.name}`;
    for (let failures = 0; !this.ended;) {
      if (this.#host.idleMs() > this.settings.rebalanceTimeoutMs) return this.leave('maxPollIntervalMs was exceeded');
      const { signal } = (this.#heartbeat = new AbortController());
      const waitMs = this.#waitMs(failures);
      const attempts = this.#cluster.progress.expect(subject, () => !this.ended, now() + waitMs);
      try {
        await this.#sendHeartbeat(waitMs, signal, (broker) => (attempts.broker = broker));
        this.#cluster.progress.succeeded(subject);
        failures = 0;
      } catch (thrown) {
        if (signal.aborted) continue;
        const error = amend(thrown);
        if (hasReason(error, 'UNKNOWN_MEMBER', 'FENCED_MEMBER_EPOCH'))
          return this.#end(amend(error, { retriable: true }));
        if (!error.retriable) throw error;
        attempts.error = error;
        await this.#cluster.backoff(++failures, error);
      }
    }
  }

  /** A member outside its session, or one whose last heartbeat failed, needs the response at once. */
  #waitMs(failures: number): number {
    return this.inSession && failures === 0 ? Math.min(this.settings.heartbeatIntervalMs, 30_000) : 0;
  }

  async #sendHeartbeat(waitMs: number, signal: AbortSignal, onRouted: (endpoint: string) => void): Promise<void> {
    const { epoch, topics } = this.assignment;
    const { heartbeatIntervalMs, sessionTimeoutMs } = this.settings;
    const sentAt = now();
    const response = await this.#coordinator.call(
      GroupService.method.groupHeartbeat,
      {
        ...this.settings,
        memberId: this.memberId,
        memberEpoch: epoch,
        lastEpoch: epoch === 0n && this.settings.instanceId ? this.#previousEpoch : 0n,
        owned: epoch > 0n && epoch === this.#acknowledgedEpoch ? { topics } : undefined,
        maxWaitMs: waitMs,
      },
      // Leaves time to find another coordinator before the session ends.
      { waitMs, signal, onRouted, deadline: sentAt + (heartbeatIntervalMs + sessionTimeoutMs) / 2 },
    );
    this.#sessionEndsAt = sentAt + response.sessionTimeoutMs;
    if (response.memberEpoch > epoch)
      this.assignment = { epoch: response.memberEpoch, topics: response.assignment?.topics ?? [] };
    this.#host.changed();
  }

  #end(error: BalsaError): void {
    this.ended ??= error;
    this.#heartbeat.abort();
    this.#host.changed();
  }
}
