package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.OptionalLong;

/**
 * A snapshot of a group's lag, computed by the brokers.
 *
 * @param asOfMs snapshot time in epoch milliseconds
 * @param partitions ordered by topic and partition
 * @param lagRecords sum over the partitions that have a committed offset and no error
 * @param lagMs maximum over the same partitions
 * @param uncounted number of partitions excluded from both
 */
public record GroupLag(
        String group, long asOfMs, List<Partition> partitions, long lagRecords, long lagMs, int uncounted) {
    public GroupLag {
        partitions = List.copyOf(partitions);
    }

    /**
     * The lag of one partition.
     *
     * @param memberId empty if unassigned
     * @param committedOffset if empty, lag is measured from the log start offset
     * @param lagMs age of the oldest unread record, 0 if there is none
     * @param problem the error that prevented the measurement, or empty
     */
    public record Partition(
            TopicPartition partition,
            String memberId,
            String clientId,
            OptionalLong committedOffset,
            long logStartOffset,
            long highWatermark,
            long lagRecords,
            long lagMs,
            String problem) {}
}
