import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import type { Cluster } from './cluster.js';
import { amend } from './errors.js';
import { GroupService } from './gen/balsa/v1/group_pb.js';
import type { CallOptions } from './transport.js';

/** Routes the requests of one group to its coordinator. */
export class Coordinator {
  readonly group: string;
  readonly #cluster: Cluster;
  #endpoint: string | undefined;

  constructor(cluster: Cluster, group: string) {
    this.#cluster = cluster;
    this.group = group;
  }

  /** Sends a request once, with the group's name filled in. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const { group } = this;
    if (!this.#endpoint) {
      const found = await this.#cluster.call(GroupService.method.findCoordinator, { group }, options).catch((error) => {
        throw amend(error, { definitelyNotWritten: true });
      });
      this.#endpoint = found.coordinator?.endpoint;
    }
    try {
      return await this.#cluster.call(method, { ...request, group }, { ...options, endpoint: this.#endpoint });
    } catch (error) {
      if (!options.signal?.aborted) this.#endpoint = amend(error).metadata.leader_endpoint;
      throw error;
    }
  }

  /** Sends a request that is safe to repeat, with retries. */
  request<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    deadline: number,
  ): Promise<MessageShape<O>> {
    return this.#cluster.retry({ deadline }, () => this.call(method, request, { deadline }));
  }
}
