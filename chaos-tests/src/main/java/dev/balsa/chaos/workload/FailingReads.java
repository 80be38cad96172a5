package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.client.TopicPartition;
import java.util.HashMap;
import java.util.Map;

/**
 * The partitions for which a reader has recently received an error of the object store. A broker responds with nothing
 * while it repeats the download, and then with another error. The history has no errors of single partitions, so it
 * omits those empty responses too, which would add up to a stalled session.
 */
final class FailingReads {
    /** As long as the stall that the checker reports. */
    private static final long RETRY_MS = 5_000;

    private final Map<TopicPartition, Long> untilMs = new HashMap<>();

    void onStoreError(TopicPartition partition, long nowMs) {
        untilMs.put(partition, nowMs + RETRY_MS);
    }

    boolean excusesEmptyResponse(TopicPartition partition, long nowMs, Coverage coverage) {
        return coverage.allows(
                Allowance.EMPTY_FETCH_AFTER_STORE_ERROR, nowMs < untilMs.getOrDefault(partition, Long.MIN_VALUE));
    }
}
