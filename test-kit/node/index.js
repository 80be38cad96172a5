// index.d.ts documents this API.
import { AssertionError } from 'node:assert';
import { mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { connect, ControlError } from './control.js';
import { Service } from './service.js';

export { ControlError };

const OPTIONS = ['brokers', 'processes', 'config', 'reports'];
/** Ends the repetition of a verdict for an application that never stops processing. */
const MAX_VERDICTS = 3;

class Rule {
  #control;
  #path;

  constructor(control, id, fields) {
    this.#control = control;
    this.fields = fields;
    this.#path = `/rules/${id}`;
  }

  status() {
    return this.#control.call('GET', this.#path);
  }

  async hits() {
    return (await this.status()).hits;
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

class Balsa {
  #control;
  #timeline;
  #services;
  #reported = new Set();

  constructor(control, { kafka, grpc }, timeline, services) {
    this.#services = services;
    this.#control = control;
    this.#timeline = timeline;
    Object.assign(this, { kafka, grpc, control: control.url });
  }

  service(command, options) {
    this.#services.push(new Service(this, command, options));
    return this.#services.at(-1);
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
    await this.#control.call('POST', '/drain', { group, ...options }).catch((error) => {
      throw error instanceof ControlError ? new ControlError(error.message + this.#summary(), error.code) : error;
    });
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
    return (await this.#verdict(expectations)).verdict;
  }

  async check(expectations) {
    const { verdict, fields } = await this.#verdict(expectations);
    if (verdict.passed) return;
    for (const { kind, message } of verdict.findings) {
      if (kind === 'rule_never_hit') this.#reported.add(ruleOf(message));
    }
    await mkdir(dirname(this.#timeline), { recursive: true });
    // The verdict has waited already.
    await writeFile(this.#timeline, await this.#control.call('POST', '/timeline', { ...fields, stallTimeoutMs: 0 }));
    const message = `${verdict.report.trimEnd()}\ntimeline: ${this.#timeline}${this.#summary()}`;
    const error = new AssertionError({ message });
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

  #summary() {
    return this.#services.map((service) => service.summary()).join('');
  }

  /** Also returns the fields of the request. */
  async #verdict({ processed, sent, uniqueKeys, allow, exactlyOnce, ...others } = {}) {
    const isLive = typeof processed === 'function';
    // A consumed record has further fields, which the cluster would reject.
    const name = (each) => (each?.topic ? { topic: each.topic, partition: each.partition, offset: each.offset } : each);
    const read = async () => listed(isLive ? await processed() : processed)?.map(name);
    const lists = { processed: await read(), sent: listed(sent), uniqueKeys: listed(uniqueKeys), allow: listed(allow) };
    const fields = { ...others, ...lists, exactlyOnce: exactlyOnce || undefined };
    let body = await this.#control.call('POST', '/verdict', fields);
    for (let count = 1; isLive && count < MAX_VERDICTS; count++) {
      // A verdict is out of date if the application has processed more meanwhile.
      const latest = await read();
      if (latest.length === fields.processed.length) break;
      fields.processed = latest;
      body = await this.#control.call('POST', '/verdict', fields);
    }
    const { records_checked: recordsChecked, ...rest } = body;
    return { verdict: { ...rest, recordsChecked }, fields };
  }

  async #rule(path, fields, filters, during) {
    if (typeof filters === 'function') [filters, during] = [{}, filters];
    if (filters !== undefined && typeof filters !== 'object') {
      throw new TypeError(`The options of ${fields.do} must be an object, not ${filters}`);
    }
    const all = { ...filters, ...fields };
    const rule = new Rule(this.#control, (await this.#control.call('POST', path, all)).id, all);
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
    const services = [];
    const closeServices = () => Promise.all(services.splice(0).map((service) => service.close()));
    // This also runs if the body never returns.
    context?.after?.(closeServices);
    try {
      await control.call('POST', '/reset');
      const timeline = timelineOf(context, options.reports);
      const balsa = new Balsa(control, await control.call('GET', '/cluster'), timeline, services);
      await body(balsa, context);
      for (const service of services) await service.checkExit();
      await balsa.checkRules();
    } finally {
      await closeServices();
      if (users.get(control.url) === user) users.delete(control.url);
    }
  };
}
