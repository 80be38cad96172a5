import { h } from '../dom.js';
import { count, dateTime, duration, plural } from '../format.js';
import { pollMirrors } from '../live.js';
import { byUrgency } from '../mirror-state.js';
import {
  card,
  empty,
  figures,
  heading,
  link,
  loaded,
  matches,
  notice,
  prose,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

const STATE = { label: 'State', cell: ({ state }) => stateBadge(state), sortBy: ({ state }) => state };
const LAG = numberColumn('Lag', ({ lag }) => lag);
const CAUSE = { label: 'Cause', class: 'name', cell: ({ cause }) => prose(cause) };

const ago = (ageMs) => (ageMs === null ? 'None' : `${duration(ageMs)} ago`);

export function mirrorsPage(_, signal) {
  const mirrors = pollMirrors([], signal);
  const inputs = { filter: '' };
  const list = table([
    {
      label: 'Topic',
      class: 'name',
      cell: ({ topic }) => link(topic, 'mirror', { topic }),
      sortBy: ({ topic }) => topic,
    },
    STATE,
    numberColumn('Partitions', ({ partitions }) => partitions.length),
    LAG,
    numberColumn('Last report', ({ reportAgeMs }) => reportAgeMs, ago),
    CAUSE,
  ]);

  function view(all) {
    if (all.length === 0) return empty('No mirrors', 'Copy the topics of another cluster with `balsa mirror run`.');
    const shown = all.filter(({ topic }) => matches(topic, inputs)).sort(byUrgency);
    return card(plural(shown.length, 'topic'), search('Filter topics', inputs), list(shown, empty('No topic matches')));
  }

  return () => [
    heading('Mirrors', { detail: 'Topics that are copied from another cluster. The lag is that of the last report.' }),
    loaded(mirrors, view),
  ];
}

export function mirrorPage(parameters, signal) {
  const topic = parameters.get('topic') ?? '';
  const mirrors = pollMirrors([topic], signal);
  const list = table([
    numberColumn('Partition', ({ partition }) => partition),
    STATE,
    numberColumn('Copied up to', ({ endOffset }) => endOffset),
    numberColumn('End of the source', ({ sourceEndOffset }) => sourceEndOffset),
    LAG,
    CAUSE,
  ]);

  const view = ({ state, isPromoted, promotedAtMs, warning, lag, reportAgeMs, partitions }) => [
    Boolean(warning) && notice('warn', warning),
    h(
      'section.card',
      { 'aria-label': 'Summary' },
      figures([
        ['State', stateBadge(state), isPromoted ? `writable since ${dateTime(promotedAtMs)}` : 'read-only'],
        ['Lag', count(lag), 'offsets, as of the last report'],
        ['Last report', ago(reportAgeMs)],
      ]),
    ),
    card(plural(partitions.length, 'partition'), null, list(partitions)),
  ];

  return () => [
    heading(
      topic,
      {
        parent: link('Mirrors', 'mirrors'),
        detail: mirrors.data?.map(({ sourceClusterId }) => `From cluster ${sourceClusterId}`),
      },
      link('Open the topic', 'topic', { name: topic }),
    ),
    loaded(mirrors, ([mirror]) => (mirror ? view(mirror) : empty('Not found', 'No mirror topic has this name.'))),
  ];
}
