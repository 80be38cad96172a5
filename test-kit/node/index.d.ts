import type { AssertionError } from 'node:assert';
import type { TestContext } from 'node:test';

/** Tests with the same `brokers`, `processes` and `config` share a cluster. `BALSA_CONTROL` overrides these three. */
export interface Options {
  /** Default: 3. */
  brokers?: number;
  /** Runs each broker in a process of its own, so that faults are real signals. Default: false. */
  processes?: boolean;
  /** Broker options. */
  config?: Record<string, string | number | boolean>;
  /** The directory for timelines. Default: `BALSA_REPORTS`, or `balsa-reports`. */
  reports?: string;
}

export type Body = (balsa: Balsa, context: TestContext) => unknown;

/** Returns a test function that resets the cluster, runs the body, and fails if a rule never hit or a service died. */
export function withBalsa(body: Body): (context?: TestContext) => Promise<void>;
export function withBalsa(options: Options, body: Body): (context?: TestContext) => Promise<void>;

/** The cluster has rejected a request, or cannot be used. */
export class ControlError extends Error {
  /** The control API's code, or `unavailable`. */
  readonly code: string;
}

/** A key or value. Bytes must be UTF-8. */
export type Text = string | Uint8Array;

export type Operation =
  | 'produce'
  | 'fetch'
  | 'commit'
  | 'join'
  | 'heartbeat'
  | 'end_transaction'
  | 'metadata'
  | 'receive'
  | 'acknowledge';

export interface Filters {
  clientId?: string;
  topic?: string;
  group?: string;
  transactionalId?: string;
  /** The number of matching requests to spare first. Default: 0. */
  skip?: number;
  /** Default: 1. */
  times?: number | 'always';
  /** Lets the request take effect first. Default: true for `delay`, false for `error`, `hold` and `killBroker`. */
  applied?: boolean;
}

export interface Timeout {
  timeoutMs?: number;
}

/** A broker, a partition's leader, or the coordinator of a group or a transactional id. */
export type Target = Timeout &
  ({ broker: number } | { topic: string; partition?: number } | { group: string } | { transactionalId: string });

/** Disturbs matching requests until it is removed. */
export interface Rule extends AsyncDisposable {
  hits(): Promise<number>;
  /** Waits until the rule has hit this often, by default once. */
  wait(options?: Timeout & { hits?: number }): Promise<void>;
  /** Lets the held requests continue. */
  release(): Promise<void>;
  /** Closes the connections of the held requests. */
  drop(): Promise<void>;
  /** Ends the rule, releases its requests, and waits for the broker faults that it has started. */
  remove(): Promise<void>;
}

/** Returns the rule. With a callback, it removes the rule afterwards, and returns the callback's result. */
export interface AddRule<Arguments extends unknown[], Fields = Filters> {
  <T>(...args: [...Arguments, during: (rule: Rule) => T]): Promise<Awaited<T>>;
  <T>(...args: [...Arguments, fields: Fields, during: (rule: Rule) => T]): Promise<Awaited<T>>;
  (...args: [...Arguments, fields?: Fields]): Promise<Rule>;
}

export type Processed = Iterable<Text | number | { topic: string; partition: number; offset: number | bigint }>;

/** What the test knows. With `processed` or `group`, the verdict waits until the groups catch up or stall. */
export interface Expectations {
  /**
   * What the application has processed, once per time: keys, values, ids or positions. While the application runs,
   * pass a function, which is called again until the list is complete.
   */
  processed?: Processed | (() => Processed | Promise<Processed>);
  /** The group that has processed them, if there are several. */
  group?: string;
  /** The keys, values or ids that the application has reported as written. */
  sent?: Iterable<Text | number>;
  /** Where a record has its id: a JSON pointer into the value, such as `/order/id`, or `header:NAME`. */
  id?: string;
  /** Topics in which no key may occur twice. */
  uniqueKeys?: Iterable<string>;
  /** No record may be processed twice, even after a crash. */
  exactlyOnce?: boolean;
  /** The kinds of findings that do not fail, such as `duplicated`. */
  allow?: Iterable<string>;
  /** The time without progress after which a group has stalled. Default: 30,000. */
  stallTimeoutMs?: number;
}

export interface ServiceOptions {
  /** Its consumer group. A kill then ends its session, so that no successor has to wait for that. */
  group?: string;
  /** Its client id or instance id. Without it, a kill ends the sessions of the whole group. */
  member?: string;
  /** Further environment variables. */
  env?: Record<string, string>;
  cwd?: string | URL;
}

/**
 * A program under test, with the processes that it starts. They end with the test, even if that is killed. If the
 * service does not do what a method waits for, the method rejects with an `AssertionError` that ends with its output.
 */
export interface Service {
  readonly running: boolean;
  /** Starts the command, and does not wait for it to connect. */
  start(): Promise<this>;
  /**
   * Waits until a `hold` rule has a request, kills the service, drops the request, and starts the service again. The
   * service's group defaults to that of the rule. Default timeout: 60,000.
   */
  crashAt(rule: Rule, options?: Timeout): Promise<void>;
  /** Sends SIGKILL, and ends the service's session in its group. */
  kill(): Promise<void>;
  /** Sends SIGTERM, and returns the exit code. Kills the service and rejects after the timeout. Default: 30,000. */
  stop(options?: Timeout): Promise<number>;
  /** Returns the code of an expected exit. Kills the service and rejects after the timeout. Default: 60,000. */
  wait(options?: Timeout): Promise<number>;
  /** Sends SIGSTOP, which acts like a long pause for garbage collection. The connections stay open. */
  freeze(): Promise<void>;
  /** Sends SIGCONT. */
  resume(): Promise<void>;
  /** Waits until `processed()` has this line. Default timeout: 60,000. */
  waitFor(line: string, options?: Timeout): Promise<void>;
  /** Returns the lines that all starts of the service have appended to the file `BALSA_PROCESSED`. */
  readonly processed: () => string[];
  /** Returns the lines of the file `BALSA_SENT`. */
  readonly sent: () => string[];
  /** Returns the standard output and error of all starts. */
  output(): string;
}

export interface NewRecord {
  key?: Text;
  value?: Text;
  headers?: Record<string, Text>;
  partition?: number;
}

export interface StoredRecord {
  partition: number;
  offset: number;
  key: string | null;
  value: string | null;
  headers: Record<string, string>;
}

export interface Finding {
  kind: string;
  client: string;
  topic: string;
  message: string;
  fault: string;
  remedy: string;
  count: number;
}

export interface Verdict {
  passed: boolean;
  recordsChecked: number;
  report: string;
  findings: Finding[];
  /** The findings of allowed kinds. */
  allowed: Finding[];
  /** How often records were processed beyond the first time. */
  repeats: number;
}

export interface CheckFailed extends AssertionError {
  readonly verdict: Verdict;
  /** The path of the HTML timeline. */
  readonly timeline: string;
}

/** One test's use of a cluster. docs/reference/test-cluster.md describes each call. */
export interface Balsa {
  /** The bootstrap servers for Kafka clients. */
  readonly kafka: string;
  /** The bootstrap servers for Balsa's clients. */
  readonly grpc: string;
  /** The address of the control API. */
  readonly control: string;

  /**
   * Returns a program under test, which has not started yet. It gets the same environment as under `balsa test`, and
   * `{kafka}` and `{grpc}` in its command stand for the addresses.
   */
  service(command: string[], options?: ServiceOptions): Service;

  createTopic(
    name: string,
    options?: { partitions?: number; replicationFactor?: number; configs?: Options['config'] },
  ): Promise<void>;
  /** Writes values or records. Creates the topic if necessary. */
  produce(topic: string, records: Iterable<Text | NewRecord>): Promise<void>;
  /** Returns the committed records. */
  records(topic: string): Promise<StoredRecord[]>;
  /** Waits until the group has committed all records. */
  drain(group: string, options?: Timeout & { topics?: string[] }): Promise<void>;

  /** Fails a request before it takes effect. */
  loseRequest: AddRule<[on: Operation]>;
  /** Fails a request after it has taken effect. */
  loseResponse: AddRule<[on: Operation]>;
  /** Responds with a Kafka error or a Balsa reason. */
  error: AddRule<[on: Operation, error: string]>;
  /** Delays a response, or with `applied: false` a request. */
  delay: AddRule<[on: Operation, ms: number]>;
  /** Holds a request, or with `applied: true` its response, until the rule releases it. */
  hold: AddRule<[on: Operation]>;
  /** Kills the broker that receives a request. */
  killBroker: AddRule<[on: Operation]>;
  /** Replaces the leader after it has appended the topic's next write, and before it has replicated it. */
  loseUnreplicated: AddRule<[topic: string], Record<string, never>>;
  /** Fails all writes and reads of the topic as if it had no leader. */
  unavailable: AddRule<[topic: string], { ms?: number }>;

  /** Ends a broker abruptly, and returns its id. */
  kill(target: Target): Promise<number>;
  /** Ends a broker gracefully, and returns its id. */
  stop(target: Target): Promise<number>;
  /** Freezes a broker, and returns its id. */
  pause(target: Target): Promise<number>;
  /** Kills a broker and starts it again, and returns its id. */
  restart(target: Target): Promise<number>;
  start(broker: number): Promise<void>;
  resume(broker: number): Promise<void>;
  rollingRestart(): Promise<void>;
  /** Returns the new leader. */
  moveLeader(topic: string, options?: { partition?: number; to?: number }): Promise<number>;
  /** Returns the new coordinator. */
  moveCoordinator(group: string, options?: Timeout & { to?: number }): Promise<number>;
  /** Makes every member revoke all of its partitions. The members must poll meanwhile. */
  rebalance(group: string, options?: Timeout & { wait?: boolean }): Promise<void>;
  /** Removes all members, or those with this member, client or instance id. Returns their member ids. */
  expireSession(group: string, options?: Timeout & { member?: string }): Promise<string[]>;
  abortTransaction(transactionalId: string, options?: Timeout): Promise<void>;
  /** Ends all faults, starts the brokers that are down, and waits for full replication. */
  heal(): Promise<void>;
  /** Heals, and deletes all topics, groups, rules and evidence. */
  reset(): Promise<void>;

  /** Returns the findings of `check` instead of rejecting. */
  verdict(expectations?: Expectations): Promise<Verdict>;
  /** Rejects with a {@link CheckFailed}, and writes a timeline, if records were lost, duplicated or left waiting. */
  check(expectations?: Expectations): Promise<void>;
  /** Rejects if a rule never hit, unless `check` has reported it. This runs after each test. */
  checkRules(): Promise<void>;
}
