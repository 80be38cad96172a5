// The cluster-wide data that all pages share. Charts cover the time since the page was loaded.
import { get, poll } from './api.js';

const HISTORY_MS = 15 * 60_000;

/** Every broker works for a health check, in proportion to its partitions, so large clusters are checked less often. */
const delayMs = () => 1_500 + (cluster.data?.partitions.length ?? 0) / 2;

/** Samples of `{ atMs, brokers }`: the entries that each broker's replicas lack. */
export const replicaLag = [];

/** Samples of `{ atMs, total, topics, groups, brokers, silent }`; see `rates`. */
export const traffic = [];

export const cluster = poll(async () => index(await get('cluster')), { delayMs });

export const stats = poll(async () => rates(await get('stats')), { delayMs, inBackground: true });

function record(history, sample) {
  history.push({ atMs: Date.now(), ...sample });
  while (history[0].atMs < Date.now() - HISTORY_MS) history.shift();
  return history.at(-1);
}

function index(body) {
  body.topics.sort((a, b) => a.internal - b.internal || a.name.localeCompare(b.name));
  const lags = new Map();
  for (const topic of body.topics) {
    topic.partitions.forEach((partition, number) => {
      Object.assign(partition, { topic: topic.name, internal: topic.internal, number });
      const isInSync = partition.replicas.every((replica) => replica.state === 'IN_SYNC');
      partition.status = partition.leader < 0 ? 'LEADERLESS' : isInSync ? 'HEALTHY' : 'UNDER_REPLICATED';
      for (const { broker, lag } of partition.replicas) {
        if (lag >= 0) lags.set(broker, (lags.get(broker) ?? 0) + lag);
      }
    });
  }
  record(replicaLag, { brokers: lags });
  return { ...body, partitions: body.topics.flatMap((topic) => topic.partitions) };
}

const noTraffic = () => ({ producedRecords: 0, producedBytes: 0, fetchedRecords: 0, fetchedBytes: 0 });
let previous = new Map();

/** Turns counters into rates per second. `total` is null until some broker has reported twice since its start. */
function rates(responses) {
  const sample = { total: null, topics: new Map(), groups: new Map(), brokers: new Map(), silent: [] };
  for (const { broker, value, error } of responses) {
    if (!value) {
      sample.silent.push({ broker, error });
      continue;
    }
    value.topics = new Map(Object.entries(value.topics));
    for (const [group, lag] of Object.entries(value.groupLagRecords)) {
      sample.groups.set(group, (sample.groups.get(group) ?? 0) + lag);
    }
    const own = { logBytes: value.logBytes, diskAvailableBytes: value.diskAvailableBytes };
    sample.brokers.set(broker, own);
    const before = previous.get(broker);
    if (!before || value.uptimeMs <= before.uptimeMs) continue;

    const fsyncs = value.fsyncs - before.fsyncs;
    if (fsyncs > 0) own.fsyncMs = (1_000 * (value.fsyncSeconds - before.fsyncSeconds)) / fsyncs;
    sample.total ??= noTraffic();
    for (const [topic, counters] of value.topics) {
      for (const [name, count] of Object.entries(counters)) {
        const rate = (1_000 * (count - (before.topics.get(topic)?.[name] ?? 0))) / (value.uptimeMs - before.uptimeMs);
        if (rate <= 0) continue;
        if (!sample.topics.has(topic)) sample.topics.set(topic, noTraffic());
        sample.topics.get(topic)[name] += rate;
        sample.total[name] += rate;
      }
    }
  }
  previous = new Map(responses.map(({ broker, value }) => [broker, value]));
  return record(traffic, sample);
}

/** Returns null if the rate is not known. */
export const topicRate = (sample, topic, name) => (sample?.total ? (sample.topics.get(topic)?.[name] ?? 0) : null);
