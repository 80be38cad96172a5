package dev.balsa.broker.api.admin;

import java.util.Map;

/**
 * A summary of one broker's metrics. Counters start at 0 when the broker starts. Topics and groups beyond {@code
 * metrics.max.topics} and {@code metrics.max.groups} are summed under the name {@code __other}.
 *
 * @param uptimeMs a monotonic clock for computing rates
 * @param topics the traffic of the partitions that it leads
 * @param groupLagRecords for the groups that it coordinates
 * @param fsyncSeconds the total duration of {@code fsyncs} journal writes
 * @param logBytes the size of its replicas' segments
 * @param diskAvailableBytes the free space in its fullest data directory; -1 if not yet measured
 */
public record BrokerStats(
        long uptimeMs,
        Map<String, Traffic> topics,
        Map<String, Long> groupLagRecords,
        long fsyncs,
        double fsyncSeconds,
        long logBytes,
        long diskAvailableBytes) {

    /** Counters of one topic; bytes are counted after compression. */
    public record Traffic(long producedRecords, long producedBytes, long fetchedRecords, long fetchedBytes) {}
}
