package dev.balsa.client.consumer;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An in-flight fetch request to one broker. */
final class InFlightFetch {
    private final String endpoint;
    private final long startedAtMs;
    private final int maxWaitMs;
    private final int maxBytes;
    private final List<@Nullable AssignedPartition> partitions;
    private final List<Integer> epochs;

    /** @param epochs each partition's leader epoch at send time */
    InFlightFetch(
            String endpoint,
            long startedAtMs,
            int maxWaitMs,
            int maxBytes,
            List<AssignedPartition> partitions,
            List<Integer> epochs) {
        this.endpoint = endpoint;
        this.startedAtMs = startedAtMs;
        this.maxWaitMs = maxWaitMs;
        this.maxBytes = maxBytes;
        this.partitions = new ArrayList<>(partitions);
        this.epochs = List.copyOf(epochs);
        partitions.forEach(partition -> partition.call(this));
    }

    String endpoint() {
        return endpoint;
    }

    /** Returns the time elapsed beyond the request's maximum wait. */
    long overdueMs(long nowMs) {
        return nowMs - startedAtMs - maxWaitMs;
    }

    long elapsedMs(long nowMs) {
        return nowMs - startedAtMs;
    }

    int maxBytes() {
        return maxBytes;
    }

    int size() {
        return partitions.size();
    }

    /** Returns the partition at this request index, or null if it was detached. */
    @Nullable
    AssignedPartition partition(int index) {
        return partitions.get(index);
    }

    int epoch(int index) {
        return epochs.get(index);
    }

    void detach(AssignedPartition partition) {
        partitions.replaceAll(one -> one == partition ? null : one);
    }

    /** Returns whether all partitions were detached. */
    boolean isAbandoned() {
        return partitions.stream().allMatch(partition -> partition == null);
    }
}
