package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.coordinator.transaction.TransactionalId;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.NamePattern;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.raft.RaftGroupId;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Describes a transactional id to operators. */
final class TransactionDescriptions {
    private TransactionDescriptions() {}

    /** The state of the id's latest transaction. */
    static TransactionState state(TransactionalId id) {
        if (id.open() != null) {
            return TransactionState.TRANSACTION_STATE_ONGOING;
        }
        if (!id.markers().isEmpty()) {
            return id.markers().getLast().marker().isCommit()
                    ? TransactionState.TRANSACTION_STATE_PREPARE_COMMIT
                    : TransactionState.TRANSACTION_STATE_PREPARE_ABORT;
        }
        TransactionalId.Ended ended = id.ended();
        if (ended == null || id.owner().isUnused()) {
            return TransactionState.TRANSACTION_STATE_EMPTY;
        }
        return ended.outcome() == TransactionalId.Outcome.COMMITTED
                ? TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT
                : TransactionState.TRANSACTION_STATE_COMPLETE_ABORT;
    }

    /** @throws FailureException {@code INVALID_PATTERN} */
    static Predicate<TransactionDescription> filter(ListTransactionsRequest query, long nowMs) throws FailureException {
        Set<TransactionState> states = Set.copyOf(query.getStatesList());
        Set<Long> producerIds = new HashSet<>(query.getProducerIdsList());
        Predicate<String> pattern = query.getIdPattern().isEmpty()
                ? _ -> true
                : NamePattern.compile("transactional id", query.getIdPattern());
        return id -> (states.isEmpty() || states.contains(id.getState()))
                && (producerIds.isEmpty() || producerIds.contains(id.getProducerId()))
                && (!query.hasOlderThanMs() || nowMs - sinceMs(id) > query.getOlderThanMs())
                && pattern.test(id.getTransactionalId());
    }

    /** Kafka dates an id without a transaction at -1. The start of an ended transaction is not stored. */
    private static long sinceMs(TransactionDescription id) {
        if (id.getState() == TransactionState.TRANSACTION_STATE_EMPTY) {
            return -1;
        }
        return id.hasStartedAtMs() ? id.getStartedAtMs() : id.getUpdatedAtMs();
    }

    /** Omits the participants. */
    static TransactionDescription summary(TransactionalId id, int coordinatorId) {
        TransactionDescription.Builder description = TransactionDescription.newBuilder()
                .setTransactionalId(id.name())
                .setState(state(id))
                .setProducerId(id.producer().producerId())
                .setProducerEpoch(id.producer().epoch())
                .setTransactionTimeoutMs(id.owner().timeoutMs())
                .setUpdatedAtMs(id.updatedAtMs())
                .setCoordinatorId(coordinatorId)
                .setLastSequence(id.writes().latest().sequence());
        TransactionalId.Open open = id.open();
        if (open != null) {
            description.setStartedAtMs(open.startedAtMs());
        }
        return description.build();
    }

    /** Includes the participants whose topics the principal may describe. */
    static TransactionDescription full(TransactionalId id, int coordinatorId, MetadataImage image, Access access) {
        TransactionalId.Open open = id.open();
        Stream<RaftGroupId> participants = open == null ? Stream.empty() : open.participants().stream();
        Stream<RaftGroupId> awaiting = id.markers().stream().flatMap(pending -> pending.participants().stream());
        return summary(id, coordinatorId).toBuilder()
                .addAllPartitions(partitions(participants, image, access))
                .addAllAwaitingMarkers(partitions(awaiting, image, access))
                .build();
    }

    private static List<TopicPartition> partitions(
            Stream<RaftGroupId> participants, MetadataImage image, Access access) {
        return participants
                .distinct()
                .flatMap(group -> Stream.ofNullable(image.partition(group)))
                .filter(assignment -> access.mayDescribeTopic(assignment.topic()))
                .map(assignment -> new PartitionId(
                        assignment.topic(), assignment.partition().partition()))
                .sorted(Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::partition))
                .map(CommonMessages::target)
                .toList();
    }
}
