import { byteRate, bytes, count, plural } from '../format.js';
import { cluster, pollActivity, topicSeries } from '../live.js';
import {
  button,
  card,
  checkbox,
  empty,
  heading,
  link,
  loaded,
  matches,
  notice,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { createTopicForm } from '../widgets/create-topic.js';
import { silentBrokers } from '../widgets/health.js';
import { numberColumn, table } from '../widgets/table.js';

const status = (topic) =>
  topic.leaderlessPartitions ? 'LEADERLESS' : topic.underReplicatedPartitions ? 'UNDER_REPLICATED' : 'HEALTHY';

export function topicsPage(_, signal) {
  const inputs = { filter: '', showInternal: false };
  const activity = pollActivity({ samples: 1, limit: 500 }, signal);
  const rate = (series) => (topic) => (topic.internal ? null : topicSeries(activity.data, topic.name, series)?.at(-1));
  const list = table([
    { label: 'Topic', class: 'name', cell: ({ name }) => link(name, 'topic', { name }), sortBy: ({ name }) => name },
    { label: 'Status', cell: (topic) => stateBadge(status(topic)), sortBy: status },
    numberColumn('Size', ({ sizeBytes }) => sizeBytes, bytes),
    numberColumn('Records', ({ internal, records }) => (internal ? null : records)),
    numberColumn('Partitions', ({ partitionCount }) => partitionCount),
    numberColumn('Replicas', ({ replicationFactor }) => replicationFactor),
    numberColumn('Produced', rate('producedBytes'), byteRate),
    numberColumn('Fetched', rate('fetchedBytes'), byteRate),
  ]);
  let creator = null;
  const openCreator = () => (creator ??= createTopicForm(cluster.refresh, () => (creator = null)));

  return () => [
    heading(
      'Topics',
      {},
      checkbox('Internal topics', inputs, 'showInternal'),
      search('Filter topics', inputs),
      button('New topic', openCreator),
    ),
    creator?.(),
    loaded(cluster, ({ topics, topicCount }) => {
      const rows = topics.filter((topic) => (inputs.showInternal || !topic.internal) && matches(topic.name, inputs));
      return card(
        plural(rows.length, 'topic'),
        silentBrokers(activity),
        topics.length < topicCount &&
          notice('warn', `This covers ${count(topics.length)} of ${count(topicCount)} topics.`),
        list(
          rows,
          inputs.filter
            ? empty('No topic matches')
            : empty('No topics yet', 'Create one here, or with `balsa topic create NAME`.'),
        ),
      );
    }),
  ];
}
