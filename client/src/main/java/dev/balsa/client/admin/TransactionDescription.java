package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.OptionalLong;

/**
 * A transactional id and its latest transaction. Times are epoch milliseconds by the coordinator's clock.
 *
 * @param producerId with {@code producerEpoch}, names the open or next transaction
 * @param startedAtMs empty if no transaction is open
 * @param updatedAtMs when the id was last used
 * @param coordinator a broker id
 * @param partitions those of the open transaction; offset commits appear as partitions of the internal groups topic
 * @param awaitingMarkers the partitions of ended transactions whose markers are not yet confirmed
 */
public record TransactionDescription(
        String transactionalId,
        TransactionState state,
        long producerId,
        int producerEpoch,
        int timeoutMs,
        OptionalLong startedAtMs,
        long updatedAtMs,
        int coordinator,
        List<TopicPartition> partitions,
        List<TopicPartition> awaitingMarkers) {
    public TransactionDescription {
        partitions = List.copyOf(partitions);
        awaitingMarkers = List.copyOf(awaitingMarkers);
    }
}
