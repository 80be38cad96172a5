import { byteRate, bytes, count, plural } from '../format.js';
import { cluster, pollActivity, topicSeries } from '../live.js';
import { button, card, empty, heading, link, loaded, matches, notice, search, stateBadge } from '../widgets/basics.js';
import { createTopicForm } from '../widgets/create-topic.js';
import { silentBrokers } from '../widgets/health.js';
import { foldButton, shown } from '../widgets/internal-topics.js';
import { numberColumn, table } from '../widgets/table.js';

export function topicsPage(_, signal) {
  const inputs = { filter: '' };
  const activity = pollActivity({ samples: 1, limit: 500 }, signal);
  const rate = (series) => (topic) => (topic.internal ? null : topicSeries(activity.data, topic.name, series)?.at(-1));
  const list = table([
    { label: 'Topic', class: 'name', cell: ({ name }) => link(name, 'topic', { name }), sortBy: ({ name }) => name },
    { label: 'Status', cell: ({ status }) => stateBadge(status), sortBy: ({ status }) => status },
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
    heading('Topics', {}, search('Filter topics', inputs), button('New topic', openCreator)),
    creator?.(),
    loaded(cluster, ({ topics, topicCount }) => {
      const matching = topics.filter(({ name }) => matches(name, inputs));
      const rows = shown(matching);
      return card(
        plural(rows.length, 'topic'),
        [silentBrokers(activity), foldButton(matching, 'topic')],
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
