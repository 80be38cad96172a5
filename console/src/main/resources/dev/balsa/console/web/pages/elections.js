import { get, poll } from '../api.js';
import { count, dateTime, partitionName } from '../format.js';
import { cluster } from '../live.js';
import { badge, card, empty, heading, loaded, muted, segments } from '../widgets/basics.js';
import { table } from '../widgets/table.js';
import { change, subject, timeline, timelineLegend } from '../widgets/timeline.js';

const SPANS = [
  [5 * 60_000, '5 min'],
  [3_600_000, '1 h'],
  [86_400_000, '24 h'],
  [Infinity, 'All'],
];

function examples(burst) {
  const names = burst.examples.map(
    ({ partition, term }) => `${partition ? partitionName(partition) : 'metadata log'} (term ${term})`,
  );
  return [names.join(', '), burst.count > names.length && muted(` and ${count(burst.count - names.length)} more`)];
}

export function electionsPage(_, signal) {
  const elections = poll(() => get('elections'), { signal });
  let spanMs = Infinity;
  const list = table(
    [
      { label: 'Time', class: 'muted', cell: ({ atMs }) => dateTime(atMs) },
      { label: 'Leadership of', cell: (burst) => (burst.controller ? badge(subject(burst), 'info') : subject(burst)) },
      { label: 'Change', cell: change },
      { label: 'Raft groups', class: 'name', cell: examples },
    ],
    25,
  );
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
