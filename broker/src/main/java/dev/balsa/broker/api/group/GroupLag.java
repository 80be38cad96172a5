package dev.balsa.broker.api.group;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.coordinator.group.state.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lag of a consumer group. The totals cover the partitions that have a committed offset and a reachable
 * leader.
 *
 * @param asOfMs when the committed offsets were read, in epoch milliseconds
 * @param partitions all assigned or committed partitions, sorted by topic name and partition
 * @param lagRecords the sum over the partitions
 * @param lagMs the maximum age of a partition's first unconsumed batch
 * @param uncountedPartitions the number of partitions left out of the totals
 */
public record GroupLag(long asOfMs, List<Partition> partitions, long lagRecords, long lagMs, int uncountedPartitions) {
    /** @param owner null if the partition is unassigned */
    public record Partition(GroupOffset offset, @Nullable Member owner, Result<PartitionPositions.Position> position) {
        /** The number of retained records from the committed offset on; 0 if the position is unknown. */
        public long lagRecords() {
            return position instanceof Result.Ok<PartitionPositions.Position>(var log)
                    ? Math.max(0, log.highWatermark() - Math.max(offset.offsetOrZero(), log.logStartOffset()))
                    : 0;
        }
    }

    static GroupLag of(long asOfMs, List<Partition> partitions) {
        long lagRecords = 0;
        long lagMs = 0;
        int uncounted = 0;
        for (Partition partition : partitions) {
            if (partition.offset().committed() != null
                    && partition.position() instanceof Result.Ok<PartitionPositions.Position>(var log)) {
                lagRecords += partition.lagRecords();
                lagMs = Math.max(lagMs, log.ageMs());
            } else {
                uncounted++;
            }
        }
        return new GroupLag(asOfMs, partitions, lagRecords, lagMs, uncounted);
    }
}
