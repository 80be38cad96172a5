import { poll, read } from '../api.js';
import { reveal } from '../bytes.js';
import { h } from '../dom.js';
import { compact, count, dateTime, duration, plural, UNKNOWN, words } from '../format.js';
import { pollActivity } from '../live.js';
import {
  badge,
  button,
  card,
  empty,
  figures,
  heading,
  link,
  loaded,
  muted,
  partitionLink,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { chart } from '../widgets/chart.js';
import { groupList, groupType } from '../widgets/group-list.js';
import { resetOffsetsForm } from '../widgets/reset-offsets.js';
import { numberColumn, table } from '../widgets/table.js';

export function groupsPage(_, signal) {
  const inputs = { filter: '' };
  const groups = groupList(() => ({ nameContains: inputs.filter.trim() }), signal);
  const none = () =>
    inputs.filter
      ? empty('No group matches')
      : empty('No consumer groups', 'Start one with `balsa consume TOPIC --group NAME`.');
  return () => [heading('Consumer groups', {}, search('Filter groups', inputs, groups.restart)), groups.view(none())];
}

const memberName = ({ instanceId, clientId, memberId }) => reveal(instanceId || clientId || memberId || '');

const causes = ({ events, moreEvents }) => [
  events.map((event) =>
    h('div', null, words(event.cause), ' ', h('span.data', null, memberName(event)), ' ', muted(reveal(event.detail))),
  ),
  moreEvents > 0 && muted(`and ${count(moreEvents)} more`),
];

const size = (topics) => topics.reduce((sum, { partitions }) => sum + partitions.length, 0);

function memberState(member) {
  const [revoking, awaited] = [size(member.revoking), size(member.awaited)];
  if (member.away) return badge('Away', 'neutral');
  return revoking || awaited ? badge(`Releasing ${revoking}, awaiting ${awaited}`, 'warn') : stateBadge('STABLE');
}

export function groupPage(parameters, signal) {
  const name = parameters.get('name') ?? '';
  const group = poll(() => read('GroupService/DescribeGroup', { group: name, includeHistory: true }), { signal });
  const lag = poll(() => read('GroupService/GetGroupLag', { group: name }), {
    signal,
    delayMs: () => 2_000 + (lag.data?.partitions.length ?? 0) / 2,
  });
  const activity = pollActivity({ group: name, limit: 1 }, signal);
  let reset = null;
  const openReset = () => (reset ??= resetOffsetsForm(name, lag.refresh, () => (reset = null)));

  const members = table(
    [
      { label: 'Member', class: 'name', cell: (member) => h('span', { title: member.memberId }, memberName(member)) },
      { label: 'State', cell: memberState },
      { label: 'Host', class: 'optional', cell: ({ clientHost }) => clientHost },
      {
        label: 'Subscription',
        class: 'name',
        cell: ({ subscription: { topics = [], topicPattern } = {} }) =>
          [...topics, topicPattern].filter(Boolean).join(', '),
      },
      numberColumn('Partitions', ({ assigned }) => size(assigned)),
      numberColumn('Since heartbeat', ({ lastHeartbeatMs }) => lastHeartbeatMs, duration),
    ],
    10,
  );

  function owner(row) {
    const member = group.data.members.find(({ memberId }) => memberId === row.memberId);
    return row.memberId ? memberName(member ?? row) : muted(UNKNOWN);
  }

  /** Links to the record that the group reads next. */
  function committed({ target: { topic, partition = 0 }, committedOffset: offset }) {
    return offset === undefined ? UNKNOWN : link(count(offset), 'topic', { name: topic, partition, offset });
  }

  const counted = (field) => (row) => (row.error || row.committedOffset === undefined ? null : row[field]);
  const offsets = table(
    [
      { label: 'Partition', class: 'name', cell: ({ target }) => partitionLink(target) },
      { label: 'Owner', class: 'name optional', cell: owner },
      {
        ...numberColumn('Lag', counted('lagRecords')),
        cell: (row) =>
          row.error ? h('span.bad', { title: row.error.message }, 'unavailable') : count(counted('lagRecords')(row)),
      },
      numberColumn('Time lag', counted('lagMs'), duration),
      { ...numberColumn('Committed offset', ({ committedOffset }) => committedOffset), cell: committed },
      numberColumn('High watermark', ({ error, highWatermark }) => (error ? null : highWatermark)),
    ],
    12,
  );

  function took({ groupEpoch, startedAtMs, completedAtMs }) {
    if (completedAtMs >= 0) return duration(Math.max(0, completedAtMs - startedAtMs));
    return groupEpoch === group.data.history[0].groupEpoch ? badge('In progress', 'warn') : muted('superseded');
  }

  const history = table(
    [
      { label: 'Started', class: 'muted', cell: ({ startedAtMs }) => dateTime(startedAtMs) },
      { label: 'Cause', class: 'name', cell: causes },
      numberColumn('Epoch', ({ groupEpoch }) => groupEpoch),
      numberColumn('Members', (row) => row.members),
      {
        label: 'Moved',
        class: 'number',
        cell: ({ movedPartitions: moved, partitions }) => `${count(moved)} of ${count(partitions)}`,
      },
      { label: 'Duration', class: 'number', cell: took },
    ],
    10,
  );

  return () => [
    heading(reveal(name), { parent: link('Groups', 'groups') }, group.data && button('Reset offsets', openReset)),
    loaded(group, (data) => [
      reset?.([...new Set(lag.data?.partitions.map(({ target }) => target.topic))], data.members.length),
      h(
        'section.card',
        null,
        figures([
          ['State', stateBadge(data.state), `epoch ${data.groupEpoch}`],
          ['Members', count(data.members.length), data.assignor && `${reveal(data.assignor)} assignor`],
          [
            'Lag',
            count(lag.data?.lagRecords),
            lag.data?.uncountedPartitions
              ? `records, without ${plural(lag.data.uncountedPartitions, 'partition')}`
              : 'records',
          ],
          ['Time lag', duration(lag.data?.lagMs), 'age of the oldest unread record'],
          ['Coordinator', `Broker ${data.coordinator.leaderId}`, `${groupType(data)} group`],
        ]),
      ),
      card(
        'Lag',
        muted('records'),
        loaded(activity, (series) => chart(series, [{ label: 'Lag', values: series.groups[0]?.lagRecords }], compact)),
      ),
      card(
        'Members',
        null,
        members(data.members, empty('No members', 'The group keeps its offsets until they expire.')),
      ),
      card(
        'Offsets',
        null,
        loaded(lag, ({ partitions }) => offsets(partitions, empty('No committed offsets'))),
      ),
      card('Rebalances', null, history(data.history, empty('No rebalances yet'))),
    ]),
  ];
}
