package dev.balsa.client.admin;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One share group on one topic.
 *
 * @param deadLetterTopic empty if the group has none
 * @param unavailablePartitions the number of partitions that {@code counts} lacks
 * @param partitions empty in a listing
 * @param redrive whether this is the queue on the dead-letter topic in which redrives keep their progress
 */
public record QueueDescription(
        String group,
        String topic,
        boolean keyOrdered,
        String deadLetterTopic,
        QueueCounts counts,
        int unavailablePartitions,
        List<Partition> partitions,
        boolean redrive) {
    /**
     * @param startOffset all earlier records are finished
     * @param counts null if the partition did not respond; the offsets have no meaning then
     * @param problem why it did not respond, or cannot deliver or dead-letter; otherwise empty
     */
    public record Partition(
            int partition,
            long startOffset,
            long endOffset,
            @Nullable QueueCounts counts,
            String problem) {}
}
