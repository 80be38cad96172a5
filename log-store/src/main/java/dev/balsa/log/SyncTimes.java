package dev.balsa.log;

import java.util.List;

/**
 * A histogram of the time to write and fsync a journal frame, since the store was opened.
 *
 * @param boundsNanos ascending, inclusive upper bounds
 * @param counts one per bound and a last one for longer times; not cumulative
 */
public record SyncTimes(List<Long> boundsNanos, List<Long> counts, long totalNanos) {}
