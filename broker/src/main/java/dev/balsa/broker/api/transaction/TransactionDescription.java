package dev.balsa.broker.api.transaction;

import dev.balsa.broker.coordinator.transaction.TransactionalId;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.raft.RaftGroupId;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A transactional id as operators see it.
 *
 * @param producer names the open or next transaction
 * @param startedAtMs empty unless a transaction is open
 * @param partitions of the open transaction; empty in a listing
 * @param awaitingMarkers the partitions of ended transactions whose markers are pending; empty in a listing
 * @param lastSequence the highest sequence of a {@link TransactionWrite}, or 0
 */
public record TransactionDescription(
        String transactionalId,
        State state,
        ProducerEpoch producer,
        int timeoutMs,
        OptionalLong startedAtMs,
        long updatedAtMs,
        int coordinatorId,
        List<PartitionId> partitions,
        List<PartitionId> awaitingMarkers,
        long lastSequence) {
    /** The state of the id's latest transaction, with Kafka's names. */
    public enum State {
        EMPTY,
        ONGOING,
        PREPARE_COMMIT,
        PREPARE_ABORT,
        COMPLETE_COMMIT,
        COMPLETE_ABORT;

        static State of(TransactionalId id) {
            if (id.open() != null) {
                return ONGOING;
            }
            if (!id.markers().isEmpty()) {
                return id.markers().getLast().marker().isCommit() ? PREPARE_COMMIT : PREPARE_ABORT;
            }
            TransactionalId.Ended ended = id.ended();
            if (ended == null || id.owner().isUnused()) {
                return EMPTY;
            }
            return ended.outcome() == TransactionalId.Outcome.COMMITTED ? COMPLETE_COMMIT : COMPLETE_ABORT;
        }
    }

    /** @param image resolves the participants; null to omit them */
    static TransactionDescription of(TransactionalId id, int coordinatorId, @Nullable MetadataImage image) {
        TransactionalId.Open open = id.open();
        return new TransactionDescription(
                id.name(),
                State.of(id),
                id.producer(),
                id.owner().timeoutMs(),
                open == null ? OptionalLong.empty() : OptionalLong.of(open.startedAtMs()),
                id.updatedAtMs(),
                coordinatorId,
                partitions(open == null ? Stream.empty() : open.participants().stream(), image),
                partitions(id.markers().stream().flatMap(pending -> pending.participants().stream()), image),
                id.writes().latest().sequence());
    }

    /** Omits the partitions of other topics. */
    TransactionDescription withTopics(Predicate<String> isIncluded) {
        return new TransactionDescription(
                transactionalId,
                state,
                producer,
                timeoutMs,
                startedAtMs,
                updatedAtMs,
                coordinatorId,
                partitions.stream()
                        .filter(partition -> isIncluded.test(partition.topic()))
                        .toList(),
                awaitingMarkers.stream()
                        .filter(partition -> isIncluded.test(partition.topic()))
                        .toList(),
                lastSequence);
    }

    private static List<PartitionId> partitions(Stream<RaftGroupId> participants, @Nullable MetadataImage image) {
        if (image == null) {
            return List.of();
        }
        return participants
                .distinct()
                .flatMap(group -> Stream.ofNullable(image.partition(group)))
                .map(assignment -> new PartitionId(
                        assignment.topic(), assignment.partition().partition()))
                .sorted(Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::partition))
                .toList();
    }
}
