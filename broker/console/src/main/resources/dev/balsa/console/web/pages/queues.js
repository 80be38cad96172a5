import { action, change, poll, read } from '../api.js';
import { reveal } from '../bytes.js';
import { h, redraw } from '../dom.js';
import { count, duration, plural } from '../format.js';
import { healthDelayMs } from '../live.js';
import {
  button,
  card,
  empty,
  figures,
  heading,
  link,
  loaded,
  matches,
  muted,
  notice,
  outcome,
  partitionLink,
  search,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

const MAX_PROBLEMS = 5;
const REDRIVE_NOTE = ' (redrive: its backlog is the dead letters that have not been sent back)';

const topicLink = (name) => link(name, 'topic', { name });
const countColumn = (label, field) => numberColumn(label, ({ error, counts }) => (error ? null : counts[field]));
const ageMs = ({ counts }) => (counts?.backlog ? counts.oldestAgeMs : null);
const missing = ({ unavailablePartitions: number }) => number > 0 && `without ${plural(number, 'partition')}`;

export function queuesPage(_, signal) {
  const inputs = { filter: '' };
  const listing = poll(() => read('QueueService/ListQueues', { includeCounts: true }), {
    signal,
    delayMs: healthDelayMs,
  });
  const queues = table([
    { label: 'Group', class: 'name', cell: ({ group, topic }) => link(reveal(group), 'queue', { group, topic }) },
    { label: 'Topic', class: 'name', cell: ({ topic, redrive }) => [topicLink(topic), redrive && muted(REDRIVE_NOTE)] },
    {
      ...countColumn('Backlog', 'backlog'),
      cell: (queue) => [count(queue.counts.backlog), missing(queue) && h('span.bad', null, ` ${missing(queue)}`)],
    },
    numberColumn('Oldest', ageMs, duration),
    countColumn('Locked', 'locked'),
    countColumn('Dead-lettered', 'deadLettered'),
    countColumn('Dropped', 'dropped'),
  ]);
  const none = () =>
    inputs.filter ? empty('No queue matches') : empty('No queues', 'Create one with `balsa queue create GROUP TOPIC`.');
  return () => [
    heading('Queues', {}, search('Filter queues', inputs)),
    loaded(listing, (data) => {
      const shown = data.queues.filter(({ group, topic }) => matches(group, inputs) || matches(topic, inputs));
      return card(plural(shown.length, 'queue'), null, queues(shown, none()));
    }),
  ];
}

function summary(queue) {
  const { backlog, accepted, redelivered, deadLettered, dropped, expired } = queue.counts;
  return h(
    'section.card',
    { 'aria-label': 'Summary' },
    figures([
      ['Backlog', count(backlog), missing(queue) || 'records', missing(queue) && 'bad'],
      ['Oldest', duration(ageMs(queue)), 'unfinished record'],
      ['Accepted', count(accepted), `${count(redelivered)} redelivered`],
      ['Dead-lettered', count(deadLettered), queue.deadLetterTopic ? topicLink(queue.deadLetterTopic) : 'no topic set'],
      ['Dropped', count(dropped), `${count(expired)} expired`, dropped + expired > 0 && 'bad'],
    ]),
  );
}

const problems = ({ partitions }) =>
  partitions
    .filter(({ error, problem }) => error || problem)
    .slice(0, MAX_PROBLEMS)
    .map(({ partition, error, problem }) => notice('warn', `Partition ${partition}: ${error?.message ?? problem}`));

function redriveForm(group, signal, close) {
  const redriving = action();
  let sent = 0;
  const run = () =>
    redriving.run(async () => {
      let pageToken = '';
      let unverified = 0;
      let fromDeletedTopics = 0;
      sent = 0;
      do {
        const page = await change('QueueService/RedriveQueue', { group, pageToken });
        sent += page.redriven;
        unverified += page.unverified;
        fromDeletedTopics += page.fromDeletedTopics;
        pageToken = page.nextPageToken;
        redraw();
      } while (pageToken && !signal.aborted);
      const skipped = (records, cause) => (records ? ` Skipped ${count(records)} ${cause}.` : '');
      return (
        `Sent back ${plural(sent, 'dead letter')}.` +
        skipped(unverified, 'as unverified (written by a client, or mirrored from Kafka)') +
        skipped(fromDeletedTopics, 'whose topic was deleted and created again')
      );
    });
  return () =>
    card(
      'Redrive',
      [
        button('Send back', run, { class: 'primary', disabled: redriving.isRunning }),
        button('Close', close, { disabled: redriving.isRunning }),
      ],
      redriving.isRunning
        ? notice('info', `Sent back ${count(sent)} so far.`)
        : outcome(redriving) ||
            notice('warn', "The group's dead letters return to their topics, where every consumer sees them as new."),
    );
}

export function queuePage(parameters, signal) {
  const [group, topic] = ['group', 'topic'].map((name) => parameters.get(name) ?? '');
  const queue = poll(async () => (await read('QueueService/DescribeQueue', { group, topic })).queues[0] ?? null, {
    signal,
    delayMs: healthDelayMs,
  });
  let redrive = null;
  const openRedrive = () => (redrive ??= redriveForm(group, signal, () => (redrive = null)));
  const partitions = table(
    [
      { label: 'Partition', class: 'name', cell: ({ partition }) => partitionLink({ topic, partition }) },
      countColumn('Backlog', 'backlog'),
      numberColumn('Oldest', ageMs, duration),
      countColumn('Locked', 'locked'),
      countColumn('Delayed', 'delayed'),
      countColumn('Blocked', 'blocked'),
      countColumn('Dead-lettering', 'deadLettering'),
      {
        ...numberColumn('Start offset', ({ startOffset }) => startOffset),
        cell: ({ error, partition, startOffset: offset }) =>
          error ? h('span.bad', null, 'unavailable') : link(count(offset), 'topic', { name: topic, partition, offset }),
      },
    ],
    12,
  );
  return () => [
    heading(
      reveal(group),
      {
        parent: link('Queues', 'queues'),
        detail: [
          'On ',
          topicLink(topic),
          queue.data?.redrive ? REDRIVE_NOTE : queue.data?.keyOrdered && ', in key order',
        ],
      },
      queue.data?.deadLetterTopic && button('Redrive dead letters', openRedrive),
    ),
    loaded(queue, (data) =>
      data
        ? [redrive?.(), problems(data), summary(data), card('Partitions', null, partitions(data.partitions))]
        : empty('Not found', 'The group has no queue on this topic.'),
    ),
  ];
}
