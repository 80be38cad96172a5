package dev.balsa.log;

import java.util.List;
import java.util.stream.IntStream;

/**
 * A histogram of the time to write and fsync a journal frame, since the store was opened.
 *
 * @param boundsNanos ascending, inclusive upper bounds
 * @param counts one per bound and a last one for longer times; not cumulative
 */
public record SyncTimes(List<Long> boundsNanos, List<Long> counts, long totalNanos) {
    /** Adds a histogram with the same bounds. */
    public SyncTimes merge(SyncTimes other) {
        return new SyncTimes(
                boundsNanos,
                IntStream.range(0, counts.size())
                        .mapToObj(i -> counts.get(i) + other.counts.get(i))
                        .toList(),
                totalNanos + other.totalNanos);
    }
}
