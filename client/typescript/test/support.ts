import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { TestContext } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { Client, credentials, Server, ServerCredentials, status, type handleUnaryCall } from '@grpc/grpc-js';
import { FetchService } from '../src/gen/balsa/v1/fetch_pb.js';
import { GroupService } from '../src/gen/balsa/v1/group_pb.js';
import { MetadataService } from '../src/gen/balsa/v1/metadata_pb.js';
import { OffsetService } from '../src/gen/balsa/v1/offset_pb.js';
import { ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { TopicService } from '../src/gen/balsa/v1/topic_pb.js';
import { TransactionService } from '../src/gen/balsa/v1/transaction_pb.js';
import { Admin, Consumer, Producer } from '../src/index.js';
import type {
  BalsaError,
  Cancellable,
  ConsumerOptions,
  ConsumerRecord,
  NewTopic,
  ProducerOptions,
} from '../src/index.js';

export const broker = process.env.BALSA_BOOTSTRAP?.split(',')[0] ?? '127.0.0.1:9092';
const SERVICES = [
  FetchService,
  GroupService,
  MetadataService,
  OffsetService,
  ProduceService,
  TopicService,
  TransactionService,
];

type Interceptor<Request, Response, Reply> = (request: Request, forward: () => Promise<Response>) => Promise<Reply>;

/** The error that a client gets when its connection breaks. */
export const CONNECTION_LOST = Object.assign(new Error('connection lost'), { code: status.UNAVAILABLE });

/** A new topic on a real cluster, and clients that reach the cluster only through a proxy that can inject faults. */
export class Fixture {
  readonly topic = `ts-${randomUUID()}`;
  readonly first = { topic: this.topic, partition: 0 };
  readonly admin = new Admin({ bootstrapServers: broker });
  readonly warnings: BalsaError[] = [];
  readonly #upstream = new Client(broker, credentials.createInsecure());
  readonly #server = new Server();
  readonly #interceptors = new Map<unknown, Interceptor<any, any, any>>();
  readonly #clients: (() => Promise<void>)[] = [];
  #port = 0;

  static async start(test: TestContext, topic: NewTopic = {}): Promise<Fixture> {
    const fixture = new Fixture();
    test.after(() => fixture.#stop());
    await fixture.#listen();
    await fixture.admin.createTopic(fixture.topic, topic);
    return fixture;
  }

  get options() {
    const onWarning = (warning: BalsaError) => void this.warnings.push(warning);
    return { bootstrapServers: `127.0.0.1:${this.#port}`, singleAddress: true, onWarning };
  }

  /** Replaces the handling of a method; without an interceptor, it is forwarded again. */
  intercept<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    interceptor?: Interceptor<MessageShape<I>, MessageShape<O>, MessageInitShape<O>>,
  ): void {
    if (interceptor) this.#interceptors.set(method, interceptor);
    else this.#interceptors.delete(method);
  }

  producer(options: Partial<ProducerOptions> = {}): Producer {
    const producer = new Producer({ ...this.options, ...options });
    this.#clients.push(() => producer.close(0));
    return producer;
  }

  /** Its group has the name of the topic. */
  consumer(options: Partial<ConsumerOptions> = {}): Consumer {
    const defaults = { groupId: this.topic, autoOffsetReset: 'earliest', fetchMaxWaitMs: 50 } as const;
    const consumer = new Consumer({ ...this.options, ...defaults, ...options });
    this.#clients.push(() => consumer.close());
    return consumer;
  }

  async write(values: string[], partition = 0): Promise<void> {
    const producer = new Producer({ bootstrapServers: broker });
    for (const value of values) await producer.enqueue({ topic: this.topic, partition, value });
    await producer.close();
  }

  /** Returns all values of the first partition. */
  async log(): Promise<string[]> {
    const consumer = this.consumer({ groupId: undefined });
    await consumer.assign([this.first]);
    return read(consumer, Number(await this.admin.listOffset(this.first, 'latest')));
  }

  async committed(): Promise<bigint[]> {
    return (await this.admin.groupOffsets(this.topic)).map(({ offset }) => offset);
  }

  async #listen(): Promise<void> {
    const same = (bytes: Buffer) => bytes;
    for (const method of SERVICES.flatMap((service) => service.methods)) {
      const path = `/${method.parent.typeName}/${method.name}`;
      const handle: handleUnaryCall<Buffer, Buffer> = (call, respond) => {
        const request = fromBinary(method.input, call.request);
        const forward = () =>
          new Promise((resolve, reject) => {
            const body = Buffer.from(toBinary(method.input, request));
            const decode = (bytes: Buffer) => fromBinary(method.output, bytes);
            this.#upstream.makeUnaryRequest(path, same, decode, body, (error, response) =>
              error ? reject(error) : resolve(response),
            );
          });
        (this.#interceptors.get(method)?.(request, forward) ?? forward()).then(
          (response) => respond(null, Buffer.from(toBinary(method.output, create(method.output, response)))),
          respond,
        );
      };
      this.#server.register(path, handle, same, same, 'unary');
    }
    this.#port = await new Promise((resolve, reject) =>
      this.#server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) =>
        error ? reject(error) : resolve(port),
      ),
    );
  }

  async #stop(): Promise<void> {
    this.#interceptors.clear();
    // Tests check the outcome of close themselves.
    await Promise.allSettled(this.#clients.map((close) => close()));
    await this.admin.close();
    this.#server.forceShutdown();
    this.#upstream.close();
  }
}

/** A promise that the test resolves. */
export function latch(): { opened: Promise<void>; open: () => void } {
  let open!: () => void;
  return { opened: new Promise((resolve) => (open = resolve)), open };
}

export function numbered(count: number, prefix = ''): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}${index}`);
}

export async function pollUntil(
  consumer: Consumer,
  done: (records: ConsumerRecord[]) => boolean,
): Promise<ConsumerRecord[]> {
  const records: ConsumerRecord[] = [];
  for (const deadline = Date.now() + 30_000; !done(records); records.push(...(await consumer.poll(50)))) {
    if (Date.now() > deadline) throw new Error(`Timed out after ${records.length} records`);
  }
  return records;
}

export async function read(consumer: Consumer, count: number): Promise<string[]> {
  return (await pollUntil(consumer, (records) => records.length >= count)).map(({ value }) => String(value));
}

/** Holds the next request of a method before or after its effect, until `release`. Later requests pass. */
export function hold<I extends DescMessage, O extends DescMessage>(
  fixture: Fixture,
  method: DescMethodUnary<I, O>,
  what: 'request' | 'response' = 'request',
): { reached: Promise<void>; release: () => void } {
  const [reached, released] = [latch(), latch()];
  fixture.intercept(method, async (_, forward) => {
    const response = what === 'response' ? await forward() : undefined;
    fixture.intercept(method);
    reached.open();
    await released.opened;
    return (response ?? (await forward())) as MessageInitShape<O>;
  });
  return { reached: reached.opened, release: released.open };
}

/** Cancels a call when `when` resolves, and checks its error. */
export async function cancel(
  call: (options: Cancellable) => Promise<unknown>,
  when: Promise<unknown>,
  expected: Partial<BalsaError>,
): Promise<void> {
  const controller = new AbortController();
  await Promise.all([
    assert.rejects(call({ signal: controller.signal }), {
      name: 'AbortError',
      reason: 'CANCELLED',
      cause: 'enough',
      ...expected,
    }),
    when.then(() => controller.abort('enough')),
  ]);
}

export const NO_EFFECT = { definitelyNotWritten: true };
export const UNKNOWN = { definitelyNotWritten: false };
