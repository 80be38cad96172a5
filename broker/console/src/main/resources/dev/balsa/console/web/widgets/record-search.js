import { read, sleep } from '../api.js';
import { encode, ENCODINGS } from '../bytes.js';
import { h, redraw } from '../dom.js';
import { bytes, count, inputTime, plural } from '../format.js';
import { ISOLATION_LEVELS, READ_UNCOMMITTED, summarize } from '../records.js';
import { advance, newSearch, progress } from '../search.js';
import { badge, button, card, checkbox, choice, empty, field, form, href, input, muted, notice } from './basics.js';
import { recordList } from './record-list.js';

const MAX_MATCHES = 100;
const SCAN_LIMITS = [...[1e8, 1e9, 1e10, 1e11].map((limit) => [limit, bytes(limit)]), [Infinity, 'No limit']];
const STATES = {
  running: ['Searching', 'info'],
  complete: ['Complete', 'good'],
  cancelled: ['Cancelled', 'neutral'],
  matches: ['Paused at the match limit', 'warn'],
  bytes: ['Paused at the scan limit', 'warn'],
  failed: ['Incomplete', 'bad'],
};
/** The inputs that the URL holds, with their defaults. Its times are milliseconds since 1970. */
const QUERY = {
  text: '',
  key: '',
  keyEncoding: 'text',
  matchCase: '',
  from: '',
  to: '',
  isolationLevel: READ_UNCOMMITTED,
};

/** Creates the view of a search in all partitions of a topic. It takes the number of partitions. */
export function recordSearch({ topic, topicId }, parameters, leaving) {
  const inputs = { maxBytes: 1e10 };
  for (const name in QUERY) inputs[name] = parameters.get(name) ?? QUERY[name];
  for (const name of ['from', 'to']) inputs[name] &&= inputTime(Number(inputs[name]));
  const list = recordList({ topic, topicId });
  let search = null;
  let rows = [];
  let highlight;
  let state;
  let error = null;
  let running;

  function start() {
    running?.abort();
    running = search = null;
    const { text, key, keyEncoding, matchCase, isolationLevel } = inputs;
    const [from, to] = [inputs.from, inputs.to].map((time) => time && new Date(time).getTime());
    const filter = { text, ignoreCase: !matchCase };
    if (from) filter.fromTimeMs = from;
    // The input has whole seconds, and the last one is included.
    if (to) filter.toTimeMs = to + 999;
    try {
      if (key) filter.key = encode(key, keyEncoding, 'key');
    } catch (caught) {
      error = caught;
      return;
    }
    const query = Object.entries({ ...inputs, from, to }).filter(
      ([name, value]) => name in QUERY && value && value !== QUERY[name],
    );
    history.replaceState(null, '', href('topic', [['name', topic], ['tab', 'search'], ...query]));
    highlight = text ? new RegExp(text.replace(/\W/g, '\\$&'), matchCase ? '' : 'i') : null;
    search = newSearch({ topic, topicId, filter, isolationLevel });
    rows = [];
    list.close();
    run();
  }

  function onProgress() {
    rows.push(...search.matches.slice(rows.length).map(summarize));
    rows.sort((a, b) => a.timestampMs - b.timestampMs || a.partition - b.partition || a.offset - b.offset);
    redraw();
  }

  async function run() {
    const own = (running = new AbortController());
    const signal = AbortSignal.any([own.signal, leaving]);
    const step = (request) => read('SearchService/SearchRecords', request, { signal });
    const bounds = { maxMatches: MAX_MATCHES, maxBytes: Number(inputs.maxBytes) };
    [state, error] = ['running', null];
    const result = await advance(search, bounds, { step, sleep, signal, onProgress }).then(
      (end) => [end, null],
      (caught) => ['failed', caught],
    );
    if (own === running) [state, error] = result;
    redraw();
  }

  function cancel() {
    running.abort();
    state = 'cancelled';
  }

  function results(partitions) {
    const percent = state === 'complete' ? 100 : Math.min(99, Math.floor(100 * progress(search, partitions)));
    const waiting = state === 'running' && search.ranges.find((range) => range.error);
    return [
      h(
        'div.search-status',
        { role: 'status' },
        badge(...STATES[state]),
        h('strong', null, plural(rows.length, 'match', 'matches')),
        h('span', null, h('progress', { max: 100, value: percent, 'aria-label': 'Progress' }), `${percent} %`),
        muted(`${count(search.scannedOffsets)} offsets covered, ${bytes(search.scannedBytes)} read`),
        state === 'running' ? button('Cancel', cancel) : state !== 'complete' && button('Continue', run),
      ),
      waiting && notice('warn', `Waiting for partition ${waiting.partition}: ${waiting.error.message}`),
      rows.length > 0
        ? list.view(rows, { showsPartition: true, highlight })
        : empty(state === 'complete' ? 'No record matches' : 'No match so far'),
    ];
  }

  if (Object.keys(QUERY).some((name) => parameters.has(name))) start();
  return (partitions) =>
    card(
      'Search',
      muted(`in ${plural(partitions, 'partition')}`),
      form(
        'search',
        start,
        h(
          'div.toolbar',
          null,
          field('Text', input(inputs, 'text', { placeholder: 'Anywhere in the key, value or headers' }), 'grow'),
          field('Exact key', input(inputs, 'key', { placeholder: 'Any' })),
          choice('Key encoding', inputs, 'keyEncoding', ENCODINGS),
        ),
        h(
          'div.toolbar',
          null,
          field('From (local time)', input(inputs, 'from', { type: 'datetime-local', step: 1 })),
          field('To', input(inputs, 'to', { type: 'datetime-local', step: 1, min: inputs.from })),
          choice('Isolation level', inputs, 'isolationLevel', ISOLATION_LEVELS),
          choice('Scan limit', inputs, 'maxBytes', SCAN_LIMITS),
          checkbox('Match case', inputs, 'matchCase'),
          h('button.primary', null, 'Search'),
        ),
      ),
      error && notice('bad', error.message),
      search && results(partitions),
    );
}
