// index.d.ts documents this API.
import { AssertionError } from 'node:assert';
import { mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { connect } from './control.js';

export { ControlError } from './control.js';

const OPTIONS = ['brokers', 'processes', 'config', 'reports'];

class Rule {
  #control;
  #path;

  constructor(control, id) {
    this.#control = control;
    this.#path = `/rules/${id}`;
  }

  async hits() {
    return (await this.#control.call('GET', this.#path)).hits;
  }

  async wait(options) {
    await this.#control.call('POST', `${this.#path}/wait`, options);
  }

  async release() {
    await this.#control.call('POST', `${this.#path}/release`);
  }

  async drop() {
    await this.#control.call('POST', `${this.#path}/release`, { drop: true });
  }

  async remove() {
    await this.#control.call('DELETE', this.#path);
  }

  [Symbol.asyncDispose]() {
    return this.remove();
  }
}

const listed = (values) =>
  typeof values === 'string' || values instanceof Uint8Array ? [values] : values && [...values];

/** The rest of the message lists requests, and so changes while the application runs. */
const ruleOf = (message) => message.split(' never hit')[0];

function expectationsOf({ processed, sent, uniqueKeys, exactlyOnce, ...others } = {}) {
  // A consumed record has further fields, which the cluster would reject.
  const name = (each) => (each?.topic ? { topic: each.topic, partition: each.partition, offset: each.offset } : each);
  const lists = { processed: listed(processed)?.map(name), sent: listed(sent), uniqueKeys: listed(uniqueKeys) };
  return { ...others, ...lists, exactlyOnce: exactlyOnce || undefined };
}

class Balsa {
  #control;
  #timeline;
  #reported = new Set();

  constructor(control, { kafka, grpc }, timeline) {
    this.#control = control;
    this.#timeline = timeline;
    Object.assign(this, { kafka, grpc, control: control.url });
  }

  async createTopic(name, options) {
    await this.#control.call('POST', '/topics', { name, ...options });
  }

  async produce(topic, records) {
    await this.#control.call('POST', '/records', { topic, records: listed(records) });
  }

  async records(topic) {
    const { records } = await this.#control.call('GET', '/records', { topic });
    return records.map((record) => ({ key: null, value: null, ...record }));
  }

  async drain(group, options) {
    await this.#control.call('POST', '/drain', { group, ...options });
  }

  loseRequest(on, ...rest) {
    return this.#rule('/rules', { do: 'lose_request', on }, ...rest);
  }

  loseResponse(on, ...rest) {
    return this.#rule('/rules', { do: 'lose_response', on }, ...rest);
  }

  error(on, error, ...rest) {
    return this.#rule('/rules', { do: 'error', on, error }, ...rest);
  }

  delay(on, ms, ...rest) {
    return this.#rule('/rules', { do: 'delay', on, ms }, ...rest);
  }

  hold(on, ...rest) {
    return this.#rule('/rules', { do: 'hold', on }, ...rest);
  }

  killBroker(on, ...rest) {
    return this.#rule('/rules', { do: 'kill_broker', on }, ...rest);
  }

  loseUnreplicated(topic, ...rest) {
    return this.#rule('/faults', { do: 'lose_unreplicated', topic }, ...rest);
  }

  unavailable(topic, ...rest) {
    return this.#rule('/faults', { do: 'unavailable', topic }, ...rest);
  }

  async kill(target) {
    return (await this.#fault('kill', target)).broker;
  }

  async stop(target) {
    return (await this.#fault('stop', target)).broker;
  }

  async pause(target) {
    return (await this.#fault('pause', target)).broker;
  }

  async restart(target) {
    return (await this.#fault('restart', target)).broker;
  }

  async start(broker) {
    await this.#fault('start', { broker });
  }

  async resume(broker) {
    await this.#fault('resume', { broker });
  }

  async rollingRestart() {
    await this.#fault('rolling_restart');
  }

  async moveLeader(topic, options) {
    return (await this.#fault('move_leader', { topic, ...options })).broker;
  }

  async moveCoordinator(group, options) {
    return (await this.#fault('move_coordinator', { group, ...options })).broker;
  }

  async rebalance(group, options) {
    await this.#fault('rebalance', { group, ...options });
  }

  async expireSession(group, options) {
    return (await this.#fault('expire_session', { group, ...options })).members;
  }

  async abortTransaction(transactionalId, options) {
    await this.#fault('abort_transaction', { transactionalId, ...options });
  }

  async heal() {
    await this.#control.call('POST', '/heal');
  }

  async reset() {
    await this.#control.call('POST', '/reset');
  }

  async verdict(expectations) {
    const { records_checked: recordsChecked, ...others } = await this.#control.call(
      'POST',
      '/verdict',
      expectationsOf(expectations),
    );
    return { ...others, recordsChecked };
  }

  async check(given) {
    // The expectations are sent twice, and may hold an iterator.
    const expectations = expectationsOf(given);
    const verdict = await this.verdict(expectations);
    if (verdict.passed) return;
    for (const { kind, message } of verdict.findings) {
      if (kind === 'rule_never_hit') this.#reported.add(ruleOf(message));
    }
    await mkdir(dirname(this.#timeline), { recursive: true });
    await writeFile(this.#timeline, await this.#control.call('POST', '/timeline', expectations));
    const error = new AssertionError({ message: `${verdict.report.trimEnd()}\ntimeline: ${this.#timeline}` });
    // They are not enumerable, since a test runner would print the findings a second time.
    throw Object.defineProperties(error, { verdict: { value: verdict }, timeline: { value: this.#timeline } });
  }

  async checkRules() {
    const { never_hit: neverHit } = await this.#control.call('GET', '/rules');
    const remedy = "correct the rule's filter, or keep the rule until the application has sent the request";
    const findings = neverHit
      .filter((message) => !this.#reported.has(ruleOf(message)))
      .map((message) => `rule_never_hit: ${message}\n  fix:    ${remedy}`);
    if (findings.length > 0) throw new AssertionError({ message: findings.join('\n') });
  }

  async #rule(path, fields, filters, during) {
    if (typeof filters === 'function') [filters, during] = [{}, filters];
    if (filters !== undefined && typeof filters !== 'object') {
      throw new TypeError(`The options of ${fields.do} must be an object, not ${filters}`);
    }
    const rule = new Rule(this.#control, (await this.#control.call('POST', path, { ...filters, ...fields })).id);
    if (!during) return rule;
    let result;
    try {
      result = await during(rule);
    } catch (error) {
      await rule.remove().catch((another) => {
        throw new AggregateError([error, another], `${error}; then the rule could not be removed: ${another}`);
      });
      throw error;
    }
    await rule.remove();
    return result;
  }

  #fault(name, fields) {
    return this.#control.call('POST', '/faults', { ...fields, do: name });
  }
}

function timelineOf(context, reports) {
  const name = `${basename(process.argv[1] ?? '')}-${context?.fullName ?? context?.name ?? 'timeline'}`;
  const file = `${name.replace(/[^\w.-]+/g, '-').slice(-200)}.html`;
  return resolve(reports ?? (process.env.BALSA_REPORTS || 'balsa-reports'), file);
}

/** The running test of each cluster, by control address. */
const users = new Map();

export function withBalsa(options, body) {
  if (body === undefined) [options, body] = [{}, options];
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown) throw new RangeError(`${unknown} is not an option; the options are ${OPTIONS.join(', ')}`);
  return async (context) => {
    const control = await connect(options);
    const other = users.get(control.url);
    // A test that has timed out may never return.
    if (other && !other.signal?.aborted) {
      throw new Error(
        'Another test is using the cluster. Run the tests of one file one at a time, and do not nest them.',
      );
    }
    const user = { signal: context?.signal };
    users.set(control.url, user);
    try {
      await control.call('POST', '/reset');
      const balsa = new Balsa(control, await control.call('GET', '/cluster'), timelineOf(context, options.reports));
      await body(balsa, context);
      await balsa.checkRules();
    } finally {
      if (users.get(control.url) === user) users.delete(control.url);
    }
  };
}
