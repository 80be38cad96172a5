package dev.balsa.broker.api.admin;

import java.util.Map;

/**
 * One reading of a broker's figures. Counters start at 0 when the broker starts.
 *
 * @param topics the counters of each topic with traffic
 * @param groupLagRecords for the groups that it coordinates, if their lag is known
 * @param replicaLagEntries by the broker of the follower, in the partitions that it leads
 * @param fsyncNanos the total duration of {@code fsyncs} journal writes
 * @param diskAvailableBytes the free space in its fullest data directory; -1 if not yet measured
 */
public record ActivitySample(
        Map<String, Counters> topics,
        Map<String, Long> groupLagRecords,
        Map<Integer, Long> replicaLagEntries,
        long fsyncs,
        long fsyncNanos,
        long diskAvailableBytes) {
    static final ActivitySample INITIAL = new ActivitySample(Map.of(), Map.of(), Map.of(), 0, 0, -1);

    /** The traffic of one topic; bytes are counted after compression. */
    public record Counters(long producedRecords, long producedBytes, long fetchedRecords, long fetchedBytes) {
        static final Counters ZERO = new Counters(0, 0, 0, 0);

        Counters plus(Counters other) {
            return new Counters(
                    producedRecords + other.producedRecords,
                    producedBytes + other.producedBytes,
                    fetchedRecords + other.fetchedRecords,
                    fetchedBytes + other.fetchedBytes);
        }

        /** Counters restart when their topic is deleted and created again. */
        Counters since(Counters earlier) {
            var added = new Counters(
                    producedRecords - earlier.producedRecords,
                    producedBytes - earlier.producedBytes,
                    fetchedRecords - earlier.fetchedRecords,
                    fetchedBytes - earlier.fetchedBytes);
            return added.producedRecords < 0
                            || added.producedBytes < 0
                            || added.fetchedRecords < 0
                            || added.fetchedBytes < 0
                    ? this
                    : added;
        }
    }
}
