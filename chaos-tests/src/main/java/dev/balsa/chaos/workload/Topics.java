package dev.balsa.chaos.workload;

import java.util.List;

/**
 * What the {@link RawWorkload}s of one run work on.
 *
 * @param main the topic whose partitions are kept busy
 * @param idle the topic whose partitions quiesce; may be {@code main}
 * @param moved the topics whose replicas are moved
 */
public record Topics(
        WorkloadContext main,
        WorkloadContext idle,
        List<WorkloadContext> moved,
        CompactionLoad compaction,
        QueueLoad queues,
        Group group) {
    /** The consumer group of {@link RawWorkload#MEMBERS}. */
    public record Group(String id, int members, int sessionMs) {}
}
