import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { create, fromBinary, toBinary, type DescMethod } from '@bufbuild/protobuf';
import { Channel, type WireRequest } from '../src/channel.js';
import { FetchService } from '../src/gen/balsa/v1/fetch_pb.js';
import { GroupService } from '../src/gen/balsa/v1/group_pb.js';
import { MetadataService } from '../src/gen/balsa/v1/metadata_pb.js';
import { ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { QueueService } from '../src/gen/balsa/v1/queue_pb.js';
import { TopicService } from '../src/gen/balsa/v1/topic_pb.js';
import { TransactionService } from '../src/gen/balsa/v1/transaction_pb.js';
import { BalsaError } from '../src/index.js';

const SERVICES = [
  FetchService,
  GroupService,
  MetadataService,
  ProduceService,
  QueueService,
  TopicService,
  TransactionService,
];
const METHODS = new Map<string, DescMethod>(
  SERVICES.flatMap(({ methods }) => methods.map((each) => [each.name, each])),
);
const STEP_MS = 50;
const FRAME_BYTES = 30;
export const BROKERS = ['a:1', 'b:1', 'c:1'];

interface Transfer {
  bytes: number;
  onStart?: () => void;
  readonly onEnd: () => void;
}

interface Socket {
  readonly broker: string;
  readonly methods: Set<string>;
  readonly up: Transfer[];
  readonly down: Transfer[];
  bytesRead: number;
  connected?: boolean;
  forgotten?: boolean;
  closed?: boolean;
}

/** Replaces the channels and the clock: three brokers with an endless partition, behind one shared link. */
export class Network {
  time = 0;
  bytesPerSecond = Infinity;
  recordBytes = 1_000;
  partitions = 1;
  /** Of the partition, the groups and the transactions. */
  leader = { endpoint: 'a:1', leaderEpoch: 1 };
  /** Where new connections to any other address lead. */
  balancedTo = 'a:1';
  /** The broker that metadata calls dead. */
  dead = '';
  readonly silent = new Set<string>();
  /** Brokers without peers still name the first leader. Their other calls hang, fail or find no records. */
  readonly isolated = new Map<string, 'hangs' | 'fails' | 'empty'>();
  /** By method, how many of the next calls a proxy gives to a frozen broker. */
  held: Record<string, number> = {};
  /** By method, the time that brokers take. */
  delaysMs: Record<string, number> = {};
  /** The methods whose calls end with `THROTTLED`. */
  readonly throttled = new Set<string>();
  readonly sockets = new Map<Channel, Socket>();
  readonly warnings: string[] = [];
  readonly options = {
    bootstrapServers: BROKERS,
    onWarning: ({ message }: BalsaError) => void this.warnings.push(message),
  };
  readonly #sent: { method: string; broker: string; bytes: number; request: any }[] = [];
  readonly #test: TestContext;

  constructor(test: TestContext) {
    this.#test = test;
    const replace = <T extends object>(target: T, fakes: Partial<T> & ThisType<T>) => {
      const originals = Object.fromEntries(Object.keys(fakes).map((key) => [key, Reflect.get(target, key)]));
      test.after(() => void Object.assign(target, originals));
      Object.assign(target, fakes);
    };
    const network = this;
    test.mock.timers.enable({ apis: ['setTimeout'] });
    replace(performance, { now: () => this.time });
    replace(Math, { random: () => 0 });
    replace(Channel.prototype, {
      state() {
        return network.#socket(this).connected ? 'ready' : 'connecting';
      },
      takeBytesRead() {
        const socket = network.#socket(this);
        const { bytesRead } = socket;
        socket.bytesRead = 0;
        return bytesRead;
      },
      send(request, onHeaders, onEnd) {
        let isCancelled = false;
        network.#send(network.#socket(this), request, onHeaders, (outcome) => isCancelled || onEnd(outcome));
        return () => void (isCancelled = true);
      },
      close() {
        network.#socket(this).closed = true;
      },
    });
  }

  sent(method: string) {
    return this.#sent.filter((call) => call.method === method);
  }

  /** Drops all packets of the existing connections, or of those that have carried the method. */
  forget(method?: string): void {
    for (const socket of this.sockets.values()) socket.forgotten ||= !method || socket.methods.has(method);
  }

  /** Lets time pass without any I/O, as if the event loop were blocked. */
  pause(ms: number): void {
    this.time += ms;
    this.#test.mock.timers.tick(ms);
  }

  async run(ms: number, isDone = () => false): Promise<void> {
    for (const until = this.time + ms; this.time < until && !isDone(); await setImmediate()) {
      this.pause(STEP_MS);
      const open = [...this.sockets.values()].filter(
        ({ broker, forgotten, closed }) => !forgotten && !closed && !this.silent.has(broker),
      );
      for (const socket of open) {
        if (!socket.connected) socket.bytesRead += FRAME_BYTES;
        socket.connected = true;
      }
      this.#carry(open, 'up');
      this.#carry(open, 'down');
    }
  }

  /** Runs until the work has ended, and throws if that takes more simulated time. */
  async within<T>(ms: number, work: Promise<T>): Promise<T> {
    let isDone = false;
    void Promise.allSettled([work]).then(() => (isDone = true));
    await this.run(ms, () => isDone);
    if (!isDone) throw new Error(`Not done after ${ms} ms`);
    return work;
  }

  #carry(sockets: Socket[], direction: 'up' | 'down'): void {
    const active = sockets.filter((socket) => socket[direction].length > 0);
    for (const socket of active) {
      const queue = socket[direction];
      for (let share = (this.bytesPerSecond * STEP_MS) / 1_000 / active.length; share > 0 && queue[0];) {
        const transfer = queue[0];
        const bytes = Math.min(share, transfer.bytes);
        transfer.onStart?.();
        transfer.onStart = undefined;
        share -= bytes;
        if (direction === 'down') socket.bytesRead += bytes;
        if ((transfer.bytes -= bytes) === 0) queue.shift()!.onEnd();
      }
    }
  }

  #socket(channel: Channel): Socket {
    if (!this.sockets.has(channel)) {
      const broker = BROKERS.includes(channel.endpoint) ? channel.endpoint : this.balancedTo;
      this.sockets.set(channel, { broker, methods: new Set(), up: [], down: [], bytesRead: 0 });
    }
    return this.sockets.get(channel)!;
  }

  #send(
    socket: Socket,
    { path, body }: WireRequest,
    onStart: () => void,
    onEnd: (outcome: Uint8Array | BalsaError) => void,
  ): void {
    const name = path.split('/')[2]!;
    const method = METHODS.get(name);
    const request = method && fromBinary(method.input, body);
    socket.methods.add(name);
    this.#sent.push({ method: name, broker: socket.broker, bytes: body.length, request });
    const respond = () => {
      const response = method ? this.#serve(socket.broker, name, request) : {};
      if (response instanceof BalsaError) {
        socket.down.push({ bytes: FRAME_BYTES, onEnd: () => onEnd(response) });
      } else if (response) {
        const bytes = method ? toBinary(method.output, create(method.output, response)) : new Uint8Array();
        socket.down.push({ bytes: FRAME_BYTES + bytes.length, onStart, onEnd: () => onEnd(bytes) });
      }
    };
    if (this.held[name]) return void this.held[name]--;
    const delayMs = this.delaysMs[name];
    socket.up.push({ bytes: FRAME_BYTES + body.length, onEnd: delayMs ? () => setTimeout(respond, delayMs) : respond });
  }

  #serve(broker: string, method: string, request: any): Record<string, unknown> | BalsaError | undefined {
    if (this.throttled.has(method)) return new BalsaError('THROTTLED', 'evicted', { definitelyNotWritten: false });
    const isolation = this.isolated.get(broker);
    const leader = isolation ? { endpoint: 'a:1', leaderEpoch: 1 } : this.leader;
    if (method === 'GetMetadata') {
      const brokers = BROKERS.map((endpoint, id) => ({ id, endpoint, alive: endpoint !== this.dead }));
      return {
        clusterId: 'c',
        brokers,
        topics: [
          {
            name: 't',
            topicId: 'id',
            partitions: Array.from({ length: this.partitions }, (_, partition) => ({ partition, leader })),
          },
        ],
      };
    }
    if (method.startsWith('Find')) return { coordinator: leader };
    if (isolation) return { hangs: undefined, fails: new BalsaError('NO_LEADER', 'no peers'), empty: {} }[isolation];
    const records = (from: bigint) =>
      Array.from({ length: Math.max(1, Math.floor((request.maxBytes || 3 << 20) / this.recordBytes)) }, (_, index) => ({
        offset: from + BigInt(index),
        value: new Uint8Array(this.recordBytes),
      }));
    switch (method) {
      case 'Produce':
        return { results: [{ outcome: { case: 'appended', value: { leaderEpoch: leader.leaderEpoch } } }] };
      case 'Fetch': {
        const [{ target, offset }] = request.partitions;
        return {
          partitions: [{ target, outcome: { case: 'data', value: { records: { records: records(offset) } } } }],
        };
      }
      case 'Receive':
        return {
          lockMs: 2_000,
          deliveries: records(0n)
            .slice(0, request.maxRecords)
            .map((record) => ({ record })),
        };
      default:
        return {};
    }
  }
}
