// Derives what the pages show from a MirrorTopic of the API.

/** As in the brokers' health check. */
const REPORT_TIMEOUT_MS = 30_000;
/** The most urgent first. */
const STATES = [
  'STOPPED',
  'DIVERGED',
  'SOURCE_WRITTEN',
  'NOT_RUNNING',
  'WAITING',
  'UNKNOWN',
  'INCOMPLETE',
  'COPYING',
  'PROMOTED',
];
const UNREPORTED = { state: 'UNKNOWN', endOffset: -1, sourceEndOffset: -1, detail: '' };

export const byUrgency = (a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state);

/** A topic has the `state` and `cause` of its most urgent problem. An unknown `lag` or `reportAgeMs` is null. */
export function describeMirror({ topic, partitions: length, link, report, reportAgeMs }) {
  const isPromoted = link.promotedAtMs > 0;
  const isRecent = reportAgeMs < REPORT_TIMEOUT_MS;

  function condition({ state: constant, detail }) {
    const state = constant.replace('MIRROR_STATE_', '');
    if (isPromoted && !(isRecent && state === 'SOURCE_WRITTEN')) return { state: 'PROMOTED', cause: '' };
    // A stop outlasts the process, which exits once nothing can advance.
    if (state === 'STOPPED' || isRecent) return { state, cause: detail };
    return { state: 'NOT_RUNNING', cause: 'no mirror reports on this topic; start `balsa mirror run`' };
  }

  const partitions = Array.from({ length }, (_, partition) => {
    const reported = report?.partitions[partition] ?? UNREPORTED;
    const { endOffset, sourceEndOffset } = reported;
    const hasLag = !isPromoted && endOffset >= 0 && sourceEndOffset >= 0;
    return {
      partition,
      ...condition(reported),
      endOffset: isPromoted ? Number(link.promotedEndOffsets[partition] ?? -1) : endOffset,
      sourceEndOffset,
      lag: hasLag ? Math.max(0, sourceEndOffset - endOffset) : null,
    };
  }).sort(byUrgency);
  const problems = [
    { state: 'DIVERGED', cause: link.divergence && `${link.divergence}; see \`balsa mirror status\`` },
    { state: 'INCOMPLETE', cause: report?.warning },
  ].filter(({ cause }) => cause && !isPromoted);
  const [{ state, cause }] = [partitions[0], ...problems].sort(byUrgency);
  return {
    topic,
    sourceClusterId: link.source.clusterId,
    isPromoted,
    promotedAtMs: link.promotedAtMs,
    state,
    cause,
    warning: problems[0]?.cause ?? '',
    lag: partitions.some(({ lag }) => lag === null) ? null : partitions.reduce((sum, { lag }) => sum + lag, 0),
    reportAgeMs: report ? reportAgeMs : null,
    partitions,
  };
}
