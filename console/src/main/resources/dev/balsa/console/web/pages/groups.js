import { get, poll } from '../api.js';
import { reveal } from '../bytes.js';
import { h } from '../dom.js';
import { compact, count, dateTime, duration, partitionName, plural, UNKNOWN, words } from '../format.js';
import { stats, traffic } from '../live.js';
import {
  badge,
  card,
  empty,
  figures,
  heading,
  link,
  loaded,
  muted,
  notice,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { chart } from '../widgets/chart.js';
import { numberColumn, table } from '../widgets/table.js';

const groupType = ({ protocolType }) => (protocolType ? `Classic (${reveal(protocolType)})` : 'Server-side');

export function groupsPage(_, signal) {
  const inputs = { filter: '' };
  const listing = poll(() => get('groups', inputs), { signal });
  const list = table([
    {
      label: 'Group',
      class: 'name',
      cell: ({ group }) => link(reveal(group), 'group', { name: group }),
      sortBy: ({ group }) => group,
    },
    { label: 'State', cell: ({ state }) => stateBadge(state), sortBy: ({ state }) => state },
    { label: 'Type', cell: groupType },
    { label: 'Coordinator', cell: ({ coordinatorId }) => `Broker ${coordinatorId}` },
    numberColumn('Members', ({ members }) => members),
    numberColumn('Lag in records', ({ group }) => stats.data?.groups.get(group)),
  ]);
  const none = () =>
    inputs.filter
      ? empty('No group matches')
      : empty('No consumer groups', 'Start one with `balsa consume TOPIC --group NAME`.');
  return () => [
    heading('Consumer groups', {}, search('Filter groups', inputs, listing.refresh)),
    loaded(listing, ({ groups, truncated, unreachablePartitions }) => [
      unreachablePartitions > 0 &&
        notice(
          'warn',
          `Groups may be missing: no coordinator responded for ${plural(unreachablePartitions, 'partition')} of __groups.`,
        ),
      card(plural(groups.length, 'group'), truncated && muted('There are more; use the filter.'), list(groups, none())),
    ]),
  ];
}

const memberName = ({ instanceId, clientId, id, memberId }) => reveal(instanceId || clientId || id || memberId || '');

const causes = ({ events, moreEvents }) => [
  events.map((event) =>
    h('div', null, words(event.cause), ' ', h('span.data', null, memberName(event)), ' ', muted(reveal(event.detail))),
  ),
  moreEvents > 0 && muted(`and ${count(moreEvents)} more`),
];

function memberState({ away, revoking, awaited }) {
  if (away) return badge('Away', 'neutral');
  return revoking || awaited ? badge(`Releasing ${revoking}, awaiting ${awaited}`, 'warn') : stateBadge('STABLE');
}

export function groupPage(parameters, signal) {
  const name = parameters.get('name') ?? '';
  const group = poll(() => get('group', { group: name }), { signal });
  const lag = poll(() => get('group/lag', { group: name }), {
    signal,
    delayMs: () => 2_000 + (lag.data?.partitions.length ?? 0) / 2,
  });

  const members = table(
    [
      { label: 'Member', class: 'name', cell: ({ profile }) => h('span', { title: profile.id }, memberName(profile)) },
      { label: 'State', cell: memberState },
      { label: 'Host', cell: ({ profile }) => profile.clientHost },
      {
        label: 'Subscription',
        class: 'name',
        cell: ({ profile: { subscription } }) =>
          [...subscription.topics, subscription.pattern].filter(Boolean).join(', '),
      },
      numberColumn('Partitions', ({ assigned }) => assigned),
      numberColumn('Since heartbeat', ({ sinceHeartbeatMs }) => sinceHeartbeatMs, duration),
    ],
    10,
  );

  function owner(row) {
    const member = group.data.members.find(({ profile }) => profile.id === row.owner);
    return row.owner ? memberName(member?.profile ?? { id: row.owner }) : muted(UNKNOWN);
  }

  const offsets = table(
    [
      {
        label: 'Partition',
        class: 'name',
        cell: ({ id }) => link(partitionName(id), 'topic', { name: id.topic, partition: id.partition }),
      },
      { label: 'Owner', class: 'name', cell: owner },
      numberColumn('Committed offset', ({ committed }) => committed),
      numberColumn('High watermark', ({ end }) => end),
      {
        ...numberColumn('Lag', (row) => row.lag),
        cell: (row) => (row.error ? h('span.bad', { title: row.error }, 'unavailable') : count(row.lag)),
      },
    ],
    12,
  );

  function took({ epoch, startedAtMs, completedAtMs }) {
    if (completedAtMs >= 0) return duration(Math.max(0, completedAtMs - startedAtMs));
    return epoch === group.data.history[0].epoch ? badge('In progress', 'warn') : muted('superseded');
  }

  const history = table(
    [
      { label: 'Started', class: 'muted', cell: ({ startedAtMs }) => dateTime(startedAtMs) },
      { label: 'Cause', class: 'name', cell: causes },
      numberColumn('Epoch', ({ epoch }) => epoch),
      numberColumn('Members', (row) => row.members),
      { label: 'Moved', class: 'number', cell: ({ moved, partitions }) => `${count(moved)} of ${count(partitions)}` },
      { label: 'Duration', class: 'number', cell: took },
    ],
    10,
  );

  return () => [
    heading(reveal(name), { parent: link('Groups', 'groups') }),
    loaded(group, (data) => [
      h(
        'section.card',
        null,
        figures([
          ['State', stateBadge(data.state), `epoch ${data.epoch}`],
          ['Members', count(data.members.length), data.assignor && `${reveal(data.assignor)} assignor`],
          [
            'Lag',
            count(lag.data?.lagRecords),
            lag.data?.uncountedPartitions
              ? `records, without ${plural(lag.data.uncountedPartitions, 'partition')}`
              : 'records',
          ],
          ['Time lag', duration(lag.data?.lagMs), 'age of the oldest unread batch'],
          ['Coordinator', `Broker ${data.coordinator}`, `${groupType(data)} group`],
        ]),
      ),
      card(
        'Lag',
        muted('records'),
        chart(traffic, [{ label: 'Lag', value: ({ groups }) => groups.get(name) }], compact),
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
