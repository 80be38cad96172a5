package dev.balsa.mirror;

import java.util.List;
import java.util.Map;

/** Compares all keys of the partitions that may have missed a tombstone, and stops those that have. */
final class TombstoneAudit {
    /** A topic with a very short delete.retention.ms is always in doubt. Its audits take a tenth of the time. */
    private static final int PAUSE_FACTOR = 9;

    private final MirrorContext context;
    private long repeatAtMs = Long.MIN_VALUE;

    TombstoneAudit(MirrorContext context) {
        this.context = context;
    }

    /** Advances the horizons, and returns the partitions that need an audit. */
    List<PartitionState> due() {
        return context.partitions(partition -> partition.isPositioned()
                && partition.topic().isSourceCompacted()
                && partition
                        .horizon()
                        .advance(
                                partition.endOffset(),
                                context.tasks().wallMs(),
                                partition.topic().deleteRetentionMs()));
    }

    void step() {
        long startMs = context.nowMs();
        List<PartitionState> due = due().stream()
                .filter(partition ->
                        startMs >= repeatAtMs || partition.horizon().awaitsFirstAudit())
                .toList();
        if (!due.isEmpty()) {
            audit(due);
            repeatAtMs = context.nowMs() + Math.max(context.stallMs(), PAUSE_FACTOR * (context.nowMs() - startMs));
        }
    }

    /** Returns the errors of the partitions that could not be compared. */
    Map<PartitionState, MirrorException> audit(List<PartitionState> partitions) {
        partitions.forEach(partition -> partition.horizon().onAuditStarted());
        var results = new LogComparison(context).compareAll(partitions, Long.MAX_VALUE);
        results.values().forEach((partition, result) -> {
            if (result.difference() != null) {
                partition.stopAsDiverged(result.difference());
            } else if (!result.hasCheckedKeys()) {
                partition.stop(
                        "the copy has lagged by more than delete.retention.ms, and too many keys differ to rule out a missed tombstone; "
                                + partition.topic().remedy());
            } else {
                partition.horizon().onAuditPassed();
            }
        });
        return results.errors();
    }
}
