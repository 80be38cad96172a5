// The cluster-wide data that pages share.
import { poll, read } from './api.js';
import { describeMirror } from './mirror-state.js';

const ACTIVITY_DELAY_MS = 2_500;

/** Every broker works for a health check, in proportion to its partitions, so large clusters are checked less often. */
export const healthDelayMs = () => 1_500 + (cluster.data?.partitionCount ?? 0) / 2;

/** A GetClusterResponse whose `topics` and `partitions` are lists. They are incomplete in a very large cluster. */
export const cluster = poll(
  async () => {
    const response = await read('ClusterService/GetCluster', { includePartitions: true });
    const topics = response.topicDetails;
    for (const topic of topics) {
      topic.status = topic.leaderlessPartitions
        ? 'LEADERLESS'
        : topic.underReplicatedPartitions
          ? 'UNDER_REPLICATED'
          : 'HEALTHY';
    }
    const partitions = topics.flatMap(describePartitions);
    return { ...response, topics, partitions, topicCount: response.topics, partitionCount: response.partitions };
  },
  { delayMs: healthDelayMs },
);

/** Adds `topic`, `internal` and `status` to each PartitionReplication of a topic. */
export function describePartitions({ name, internal, partitions }) {
  for (const partition of partitions) {
    const isInSync = partition.replicas.every((replica) => replica.state === 'IN_SYNC');
    partition.topic = name;
    partition.internal = internal;
    partition.status = partition.leaderId < 0 ? 'LEADERLESS' : isInSync ? 'HEALTHY' : 'UNDER_REPLICATED';
  }
  return partitions;
}

/** Polls the series that brokers keep for the charts. */
export const pollActivity = (request, signal) =>
  poll(() => read('ClusterService/GetActivity', request), { signal, delayMs: ACTIVITY_DELAY_MS });

export const pollElections = (request, signal) => poll(() => read('ClusterService/ListElections', request), { signal });

/** Polls those of the topics that are or were mirrors, or all such topics if the list is empty. */
export function pollMirrors(topics, signal) {
  async function load(pageToken) {
    const { mirrors, nextPageToken } = await read('MirrorService/ListMirrors', { topics, pageToken, allowStale: true });
    return [...mirrors.map(describeMirror), ...(nextPageToken ? await load(nextPageToken) : [])];
  }
  return poll(load, { signal, delayMs: healthDelayMs });
}

/** One Traffic series of a topic. A topic that is not reported was idle, unless it may be counted with others. */
export function topicSeries(activity, name, series) {
  const find = (wanted) => activity?.topics.find(({ topic }) => topic === wanted);
  return (
    find(name)?.traffic[series] ?? activity?.traffic[series].map((total) => (total < 0 || find('__other') ? -1 : 0))
  );
}

/** Undefined if the broker reported nothing. */
export const brokerActivity = (activity, id) =>
  activity?.brokers.find(({ brokerId, error }) => brokerId === id && !error);
