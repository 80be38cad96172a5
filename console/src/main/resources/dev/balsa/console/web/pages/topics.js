import { get, poll } from '../api.js';
import { h } from '../dom.js';
import { byteRate, compact, count, plural } from '../format.js';
import { cluster, stats, topicRate, traffic } from '../live.js';
import {
  badge,
  card,
  checkbox,
  empty,
  figures,
  heading,
  href,
  link,
  loaded,
  matches,
  muted,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { chart } from '../widgets/chart.js';
import { recordBrowser } from '../widgets/record-browser.js';
import { legend } from '../widgets/replica-map.js';
import { numberColumn, table } from '../widgets/table.js';
import { silentBrokers } from './overview.js';
import { partitionTable } from './partitions.js';

const status = ({ partitions }) =>
  ['LEADERLESS', 'UNDER_REPLICATED'].find((bad) => partitions.some((partition) => partition.status === bad)) ??
  'HEALTHY';

const records = ({ partitions }) =>
  partitions.some(({ end }) => end < 0) ? null : partitions.reduce((sum, { start, end }) => sum + end - start, 0);

const rate = (topic, name) => (topic.internal ? null : topicRate(stats.data, topic.name, name));

export function topicsPage() {
  const inputs = { filter: '', showInternal: false };
  const list = table([
    { label: 'Topic', class: 'name', cell: ({ name }) => link(name, 'topic', { name }), sortBy: ({ name }) => name },
    { label: 'Status', cell: (topic) => stateBadge(status(topic)), sortBy: status },
    numberColumn('Partitions', ({ partitions }) => partitions.length),
    numberColumn('Replicas', ({ partitions }) => partitions[0].replicas.length),
    numberColumn('Records', records),
    numberColumn('Produced', (topic) => rate(topic, 'producedBytes'), byteRate),
    numberColumn('Fetched', (topic) => rate(topic, 'fetchedBytes'), byteRate),
  ]);
  return () => [
    heading('Topics', {}, checkbox('Internal topics', inputs, 'showInternal'), search('Filter topics', inputs)),
    loaded(cluster, ({ topics }) => {
      const rows = topics.filter((topic) => (inputs.showInternal || !topic.internal) && matches(topic.name, inputs));
      return card(
        plural(rows.length, 'topic'),
        silentBrokers(),
        list(
          rows,
          inputs.filter
            ? empty('No topic matches')
            : empty('No topics yet', 'Create one with `balsa topic create NAME`.'),
        ),
      );
    }),
  ];
}

export function topicPage(parameters, signal) {
  const name = parameters.get('name') ?? '';
  const options = poll(() => get('topic', { topic: name }), { signal, delayMs: 5_000 });
  const partitionList = partitionTable();
  const optionList = table([
    { label: 'Option', class: 'data', cell: ({ option }) => option },
    { label: 'Value', class: 'data', cell: ({ value }) => value },
    { label: 'Source', cell: ({ isSet }) => (isSet ? badge('Set on the topic', 'info') : muted('Default')) },
  ]);
  let browser;

  const tabs = {
    Records({ partitions }) {
      browser ??= recordBrowser(
        name,
        parameters.get('partition') ??
          Math.max(
            0,
            partitions.findIndex(({ start, end }) => end > start),
          ),
        signal,
      );
      return browser(partitions.length);
    },
    Partitions: ({ partitions }) => card(plural(partitions.length, 'partition'), legend(), partitionList(partitions)),
    Throughput: () =>
      h(
        'div.columns',
        null,
        [
          ['Bytes', byteRate, 1_000],
          ['Records', compact, 4],
        ].map(([unit, format, minTop]) =>
          card(
            `${unit} per second`,
            silentBrokers(),
            chart(
              traffic,
              [
                { label: 'Produced', value: (sample) => topicRate(sample, name, `produced${unit}`) },
                { label: 'Fetched', value: (sample) => topicRate(sample, name, `fetched${unit}`) },
              ],
              format,
              minTop,
            ),
          ),
        ),
      ),
    Configuration() {
      const { defaults, overrides } = options.data;
      const rows = Object.entries({ ...defaults, ...overrides }).map(([option, value]) => ({
        option,
        value,
        isSet: option in overrides,
      }));
      return card('Options', muted('Change them with ', h('code', null, 'balsa topic alter')), optionList(rows));
    },
  };

  function view(topic) {
    const names = topic.internal ? ['Partitions', 'Configuration'] : Object.keys(tabs);
    const tab = names.find((label) => label.toLowerCase() === parameters.get('tab')) ?? names[0];
    return [
      h(
        'section.card',
        null,
        figures([
          ['Status', stateBadge(status(topic))],
          ['Partitions', count(topic.partitions.length)],
          ['Replication factor', options.data.replicationFactor],
          ['Records', count(records(topic))],
          ['Produced', byteRate(rate(topic, 'producedBytes'))],
          ['Fetched', byteRate(rate(topic, 'fetchedBytes'))],
        ]),
      ),
      h(
        'nav.tabs',
        { 'aria-label': 'Topic' },
        names.map((label) =>
          h(
            'a',
            { href: href('topic', { name, tab: label.toLowerCase() }), 'aria-current': label === tab && 'page' },
            label,
          ),
        ),
      ),
      tabs[tab](topic),
    ];
  }

  return () => [
    heading(name, { parent: link('Topics', 'topics') }),
    loaded(options, () =>
      loaded(cluster, ({ topics }) => {
        const topic = topics.find((candidate) => candidate.name === name);
        return topic ? view(topic) : empty('Waiting for the next health check');
      }),
    ),
  ];
}
