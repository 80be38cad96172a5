import { poll, read } from '../api.js';
import { h } from '../dom.js';
import { byteRate, bytes, compact, count, plural } from '../format.js';
import { cluster, describePartitions, healthDelayMs, pollActivity, pollMirrors, topicSeries } from '../live.js';
import { card, empty, figures, heading, href, link, loaded, prose, stateBadge } from '../widgets/basics.js';
import { chart } from '../widgets/chart.js';
import { groupList } from '../widgets/group-list.js';
import { silentBrokers } from '../widgets/health.js';
import { recordBrowser } from '../widgets/record-browser.js';
import { recordSearch } from '../widgets/record-search.js';
import { legend } from '../widgets/replica-map.js';
import { numberColumn } from '../widgets/table.js';
import { addPartitionsForm, topicOptions } from '../widgets/topic-options.js';
import { partitionTable } from './partitions.js';

const INTERNAL_TOPICS = ['__groups', '__transactions'];

const status = (partitions) =>
  ['LEADERLESS', 'UNDER_REPLICATED'].find((bad) => partitions.some((partition) => partition.status === bad)) ??
  'HEALTHY';

const records = ({ logStartOffset, highWatermark }) => (highWatermark < 0 ? -1 : highWatermark - logStartOffset);

/** Unknown if any of the values is. */
const sum = (values) => (values.some((value) => value < 0) ? null : values.reduce((a, b) => a + b, 0));

const TIERING_COLUMNS = [
  numberColumn('Local start', ({ tiering }) => tiering?.localStartOffset),
  numberColumn('Remote size', ({ tiering }) => tiering?.remoteBytes, bytes),
];

const isTiered = (partitions) => partitions.some(({ tiering }) => tiering);

function sizes(partitions) {
  const local = bytes(sum(partitions.map(({ sizeBytes }) => sizeBytes)));
  if (!isTiered(partitions)) return [['Size', local, 'of one copy']];
  const total = (field) => bytes(sum(partitions.map(({ tiering }) => tiering?.[field] ?? 0)));
  return [
    ['Local size', local, 'of one copy'],
    ['Remote size', total('remoteBytes'), `${total('uploadLagBytes')} to upload`],
  ];
}

const readOnlyNotice = (topic) =>
  h(
    'p.notice.info',
    { role: 'status' },
    prose('This topic is a read-only mirror until `balsa mirror promote` makes it writable. '),
    link('See its lag and state', 'mirror', { topic }),
  );

export function topicPage(parameters, signal) {
  const name = parameters.get('name') ?? '';
  const internal = INTERNAL_TOPICS.includes(name);
  const metadata = poll(() => read('TopicService/GetTopic', { name, allowStale: true }), { signal, delayMs: 5_000 });
  const activity = pollActivity({ topic: name, limit: 1 }, signal);
  const mirrors = pollMirrors([name], signal);
  const isReadOnly = () => mirrors.data?.some(({ isPromoted }) => !isPromoted);
  const series = (label) => (internal ? [] : topicSeries(activity.data, name, label));

  /** The cluster's health check lacks a topic that is new or does not fit, and the user may have no right to it. */
  function checkedPartitions() {
    const partitions = !cluster.error && cluster.data?.topics.find((topic) => topic.name === name)?.partitions;
    return partitions?.length ? partitions : null;
  }
  const replication = poll(
    async () =>
      checkedPartitions() ??
      describePartitions({ ...(await read('ClusterService/DescribeReplication', { topic: name })), name, internal }),
    { signal, delayMs: healthDelayMs },
  );

  function throughput(data, unit, format, minTop) {
    const lines = [
      { label: 'Produced', values: series(`produced${unit}`) },
      { label: 'Fetched', values: series(`fetched${unit}`) },
    ];
    return card(`${unit} per second`, silentBrokers(activity), chart(data, lines, format, minTop));
  }

  /** Each creates a view of the partitions. */
  const tabs = {
    Records(source, partitions) {
      const [partition, offset] = [parameters.get('partition'), parameters.get('offset')];
      const browser = recordBrowser({ ...source, partition, offset, isReadOnly }, partitions.length, signal);
      return ({ length }) => browser(length);
    },
    Search(source) {
      const search = recordSearch(source, parameters, signal);
      return ({ length }) => search(length);
    },
    Partitions(_, initial) {
      const list = partitionTable(undefined, isTiered(initial) ? TIERING_COLUMNS : []);
      return (partitions) => card(plural(partitions.length, 'partition'), legend(), list(partitions));
    },
    Consumers() {
      const groups = groupList(() => ({ topic: name }), signal);
      return () => groups.view(empty('No consumers', 'No group subscribes to this topic or has offsets for it.'));
    },
    Throughput: () => () =>
      loaded(activity, (data) =>
        h('div.columns', null, throughput(data, 'Bytes', byteRate, 1_000), throughput(data, 'Records', compact)),
      ),
    Configuration() {
      const options = topicOptions({ name, internal }, signal);
      const growth = addPartitionsForm(name, cluster.refresh);
      return ({ length }) => [options(), !internal && !isReadOnly() && growth(length)];
    },
  };
  const labels = internal ? ['Partitions', 'Configuration'] : Object.keys(tabs);
  const tab = labels.find((label) => label.toLowerCase() === parameters.get('tab')) ?? labels[0];
  let content;

  function view({ topic: { topicId }, replicationFactor }, partitions) {
    if (content?.topicId !== topicId) content = { topicId, view: tabs[tab]({ topic: name, topicId }, partitions) };
    return [
      h(
        'section.card',
        { 'aria-label': 'Summary' },
        figures([
          ['Status', stateBadge(status(partitions))],
          ['Partitions', count(partitions.length), `${plural(replicationFactor, 'replica')} each`],
          ...sizes(partitions),
          ['Records', count(sum(partitions.map(records)))],
          ['Produced', byteRate(series('producedBytes')?.at(-1))],
          ['Fetched', byteRate(series('fetchedBytes')?.at(-1))],
        ]),
      ),
      h(
        'nav.tabs',
        { 'aria-label': 'Topic' },
        labels.map((label) =>
          h(
            'a',
            { href: href('topic', { name, tab: label.toLowerCase() }), 'aria-current': label === tab && 'page' },
            label,
          ),
        ),
      ),
      content.view(partitions),
    ];
  }

  return () => [
    heading(name, { parent: link('Topics', 'topics') }),
    isReadOnly() && readOnlyNotice(name),
    loaded(metadata, (data) => loaded(replication, (partitions) => view(data, checkedPartitions() ?? partitions))),
  ];
}
