import { action, brokerTime, change, poll, read } from '../api.js';
import { h } from '../dom.js';
import { bytes, capitalize, count, dateTime, duration, plural } from '../format.js';
import { cluster } from '../live.js';
import {
  badge,
  button,
  card,
  empty,
  figures,
  heading,
  loaded,
  muted,
  notice,
  outcome,
  prose,
  stateBadge,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

/** A listing reads every manifest, and object stores charge for requests. */
const LISTING_DELAY_MS = 60_000;
const JOBS_PER_PAGE = 5;
const LOST_PER_JOB = 3;
const KINDS = {
  BACKUP_JOB_KIND_BACKUP: 'Backup',
  BACKUP_JOB_KIND_RESTORE_CLUSTER: 'Cluster restore',
  BACKUP_JOB_KIND_RESTORE_TOPIC: 'Topic restore',
  BACKUP_JOB_KIND_DRY_RUN: 'Dry run',
};
const CONDITIONS = { BACKUP_CONDITION_INTACT: ['Intact', 'good'], BACKUP_CONDITION_CORRUPT: ['Corrupt', 'bad'] };

const isRunning = ({ state }) => state === 'BACKUP_JOB_STATE_RUNNING';
const isCorrupt = (backup) => backup?.condition === 'BACKUP_CONDITION_CORRUPT';
const ageMs = ({ cutTimeMs }) => Math.max(0, brokerTime() - cutTimeMs);
const isOverdue = () => cluster.data?.warnings.some(({ kind }) => kind === 'BACKUP_OVERDUE');

const progress = ({ phase, doneBytes, totalBytes, error }) => [
  totalBytes > 0 && h('progress', { max: totalBytes, value: doneBytes, 'aria-label': 'Progress' }),
  capitalize(phase),
  totalBytes > 0 && `, ${bytes(doneBytes)} of ${bytes(totalBytes)}`,
  error && muted(`; retrying: ${error}`),
];

const lostRange = ({ topic, partition, startOffset, endOffset, cause }) =>
  topic ? `${topic}-${partition}, offsets ${startOffset} to ${BigInt(endOffset) - 1n}: ${cause}` : cause;

function result({ kind, error, lost, totalLost }) {
  const shown = lost.slice(0, LOST_PER_JOB);
  const lines = [
    kind === 'BACKUP_JOB_KIND_DRY_RUN' && 'Nothing was restored.',
    error,
    ...shown.map((range) => `Lost: ${lostRange(range)}`),
    totalLost > shown.length && `${plural(totalLost - shown.length, 'more lost range')}.`,
  ];
  return lines.filter(Boolean).map((line) => h('div', null, prose(line)));
}

/** Changes whenever the listing is likely to. */
const listingKey = ({ latest, scrub }) => JSON.stringify([latest?.backupId, scrub?.corruption]);

const summary = ({ latest, intervalMs, keep }) =>
  h(
    'section.card',
    { 'aria-label': 'Summary' },
    figures([
      [
        'Newest backup',
        latest ? `${duration(ageMs(latest))} ago` : 'None',
        latest && `${latest.backupId}${isCorrupt(latest) ? ', corrupt' : ''}`,
        (isOverdue() || isCorrupt(latest)) && 'bad',
      ],
      ['Size', bytes(latest?.sizeBytes), latest && `${bytes(latest.uploadedBytes)} uploaded`],
      [
        'Schedule',
        intervalMs ? `Every ${duration(intervalMs)}` : 'Off',
        intervalMs ? `keeps ${count(keep)}` : 'see balsa backup schedule',
      ],
    ]),
  );

export function backupsPage(_, signal) {
  const listing = poll(() => read('BackupService/ListBackups'), { signal, delayMs: LISTING_DELAY_MS });
  const status = poll(
    async () => {
      const next = await read('BackupService/GetBackupStatus');
      if (status.data && listingKey(status.data) !== listingKey(next)) listing.refresh();
      return next;
    },
    { signal },
  );
  const starting = action();
  const jobs = table(
    [
      { label: 'Started', cell: ({ startTimeMs }) => dateTime(startTimeMs) },
      { label: 'Job', cell: ({ kind }) => KINDS[kind] ?? kind },
      { label: 'Backup', cell: ({ backupId }) => backupId },
      { label: 'State', cell: ({ state }) => stateBadge(state) },
      { label: 'Detail', class: 'name', cell: (job) => (isRunning(job) ? progress(job) : result(job)) },
    ],
    JOBS_PER_PAGE,
  );
  const backups = table([
    { label: 'Backup', class: 'name', cell: ({ backupId }) => backupId },
    { label: 'Cluster', cell: ({ clusterId }) => (clusterId === cluster.data?.clusterId ? 'This one' : clusterId) },
    { label: 'Condition', cell: ({ condition }) => badge(...(CONDITIONS[condition] ?? ['Unchecked', 'neutral'])) },
    { label: 'Trigger', cell: ({ scheduled }) => (scheduled ? 'Schedule' : 'Manual') },
    numberColumn('Age', ageMs, duration),
    numberColumn('Topics', ({ topicCount }) => topicCount),
    numberColumn('Size', ({ sizeBytes }) => sizeBytes, bytes),
    numberColumn('Uploaded', ({ uploadedBytes }) => uploadedBytes, bytes),
  ]);

  const create = () =>
    starting.run(async () => {
      const { job } = await change('BackupService/CreateBackup', {});
      status.refresh();
      return `Backup ${job.backupId} was started.`;
    });

  const stored = (data) =>
    card(
      plural(data.backups.length, 'backup'),
      null,
      data.problems.map(({ key, problem }) => notice('warn', `Cannot read ${key}: ${problem}`)),
      backups(data.backups, empty('No backups yet', 'Take one here or with `balsa backup create`.')),
    );

  return () => [
    heading(
      'Backups',
      { detail: status.data?.storeUrl && `Stored in ${status.data.storeUrl}` },
      status.data?.storeUrl &&
        button('Back up now', create, {
          class: 'primary',
          disabled: starting.isRunning || status.data.jobs.some(isRunning),
        }),
    ),
    outcome(starting),
    loaded(status, (data) =>
      data.storeUrl
        ? [
            data.scrub?.corruption.map((problem) => notice('bad', problem)),
            summary(data),
            data.jobs.length > 0 && card('Recent jobs', null, jobs(data.jobs)),
            loaded(listing, stored),
          ]
        : empty('No object store', 'Set `object.store.url` on every node to take backups.'),
    ),
  ];
}
