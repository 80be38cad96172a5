import { count, dateTime, partitionName } from '../format.js';
import { cluster, pollElections } from '../live.js';
import { badge, card, empty, heading, loaded, muted, segments } from '../widgets/basics.js';
import { table } from '../widgets/table.js';
import { cause, change, subject, timeline, timelineLegend } from '../widgets/timeline.js';

const SPANS = [
  [5 * 60_000, '5 min'],
  [3_600_000, '1 h'],
  [86_400_000, '24 h'],
  [Infinity, 'All'],
];

function examples(burst) {
  const names = burst.examples.map(
    ({ target, leaderEpoch }) => `${burst.controller ? 'metadata log' : partitionName(target)} (term ${leaderEpoch})`,
  );
  return [names.join(', '), burst.count > names.length && muted(` and ${count(burst.count - names.length)} more`)];
}

export const electionTable = (pageSize) =>
  table(
    [
      { label: 'Time', class: 'muted', cell: ({ atMs }) => dateTime(atMs) },
      { label: 'Cause', cell: (burst) => badge(...cause(burst)) },
      { label: 'Leadership of', cell: (burst) => (burst.controller ? badge(subject(burst), 'info') : subject(burst)) },
      { label: 'Change', cell: change },
      { label: 'Raft groups', class: 'name optional', cell: examples },
    ],
    pageSize,
  );

export function electionsPage(_, signal) {
  const elections = pollElections({}, signal);
  const list = electionTable(25);
  let spanMs = Infinity;
  return () => [
    heading(
      'Elections',
      {
        detail:
          elections.data &&
          `Leader changes in the whole cluster, as this broker has seen them since ${dateTime(elections.data.sinceMs).slice(0, 19)}.`,
      },
      segments('Period', SPANS, spanMs, (value) => (spanMs = value)),
    ),
    loaded(elections, (history) => [
      card('Timeline', timelineLegend(), timeline(history, cluster.data?.brokers ?? [], spanMs)),
      card(
        'Leader changes',
        null,
        list(
          history.bursts.filter(({ atMs }) => atMs >= history.nowMs - spanMs),
          empty(
            'No leader has changed',
            'Elections appear here when a broker stops, loses contact or hands over leadership.',
          ),
        ),
      ),
    ]),
  ];
}
