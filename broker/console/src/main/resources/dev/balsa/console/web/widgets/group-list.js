import { poll, read } from '../api.js';
import { reveal } from '../bytes.js';
import { h } from '../dom.js';
import { count, duration, plural, UNKNOWN } from '../format.js';
import { brokerLink, button, card, link, loaded, notice, stateBadge } from './basics.js';
import { numberColumn, table } from './table.js';

export const groupType = ({ protocolType }) => (protocolType ? `Classic (${reveal(protocolType)})` : 'Server-side');

/** A lag that omits partitions is a lower bound. */
const lagColumn = (label, name, format) => ({
  ...numberColumn(label, ({ lag }) => lag?.[name]),
  cell({ lag }) {
    if (!lag?.uncountedPartitions) return lag ? format(lag[name]) : UNKNOWN;
    const title = `Omits ${plural(lag.uncountedPartitions, 'partition')} without a committed offset or a leader`;
    return h('span', { title }, `≥ ${format(lag[name])}`);
  },
});

/**
 * Creates a list of groups. It polls only the page that it shows, since lag costs requests to the partitions' leaders.
 *
 * @param filter returns fields of ListGroupsRequest; call `restart` after they change
 */
export function groupList(filter, signal) {
  let tokens = [''];
  const listing = poll(
    () => read('GroupService/ListGroups', { ...filter(), includeLag: true, pageToken: tokens.at(-1) }),
    { signal, delayMs: 3_000 },
  );
  const list = table(
    [
      {
        label: 'Group',
        class: 'name',
        cell: ({ group }) => link(reveal(group), 'group', { name: group }),
        sortBy: ({ group }) => group,
      },
      { label: 'State', cell: ({ state }) => stateBadge(state), sortBy: ({ state }) => state },
      { label: 'Type', class: 'optional', cell: groupType },
      { label: 'Coordinator', class: 'optional', cell: ({ coordinatorId }) => brokerLink(coordinatorId) },
      lagColumn('Lag', 'lagRecords', count),
      lagColumn('Time lag', 'lagMs', duration),
      numberColumn('Members', ({ members }) => members),
    ],
    100,
  );

  function showPage(newTokens) {
    tokens = newTokens;
    listing.refresh();
  }

  const pager = (next) =>
    (next || tokens.length > 1) && [
      button('Previous', () => showPage(tokens.slice(0, -1)), { disabled: tokens.length === 1 }),
      button('Next', () => showPage([...tokens, next]), { disabled: !next || tokens.includes(next) }),
    ];

  return {
    restart: () => showPage(['']),
    view: (whenEmpty) =>
      loaded(listing, ({ groups, nextPageToken, unreachablePartitions: { length: unreachable } }) => [
        unreachable > 0 &&
          notice(
            'warn',
            `Groups may be missing: no coordinator responded for ${plural(unreachable, 'partition')} of __groups.`,
          ),
        card(
          pager(nextPageToken) ? `Groups, page ${tokens.length}` : plural(groups.length, 'group'),
          pager(nextPageToken),
          list(groups, whenEmpty),
        ),
      ]),
  };
}
