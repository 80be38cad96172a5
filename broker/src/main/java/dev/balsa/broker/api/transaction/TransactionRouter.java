package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.produce.ProducerIds;
import dev.balsa.broker.api.routing.CoordinatorRouter;
import dev.balsa.broker.api.routing.InternalTopic;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Routes transaction requests to the coordinator of their transactional id. Thread-safe. */
public final class TransactionRouter extends CoordinatorRouter<TransactionCoordinator> {
    private static final int MAX_ID_BYTES = 249;

    private final MetadataSource metadata;
    private final ProducerIds producerIds;

    public TransactionRouter(
            int brokerId,
            InternalTopic topic,
            KnownLeaders leaders,
            TransactionCoordinators coordinators,
            MetadataSource metadata,
            ProducerIds producerIds) {
        super("transactional id", brokerId, topic, leaders, coordinators);
        this.metadata = metadata;
        this.producerIds = producerIds;
    }

    @Override
    protected void check(String transactionalId) throws FailureException {
        int bytes = transactionalId.getBytes(StandardCharsets.UTF_8).length;
        if (bytes < 1 || bytes > MAX_ID_BYTES || transactionalId.codePoints().anyMatch(Character::isISOControl)) {
            throw new FailureException(
                    ErrorReason.INVALID_TRANSACTIONAL_ID,
                    "invalid transactional id " + TopicName.quoted(transactionalId) + "; use 1 to " + MAX_ID_BYTES
                            + " bytes without control characters");
        }
        if (metadata.image().brokers().isEmpty()) {
            throw Failures.noLeader("this broker has not received the cluster metadata yet")
                    .toException();
        }
    }

    /** Executes a request if this broker coordinates its id, and supplies a new producer id if it needs one. */
    CompletableFuture<TransactionReply> submit(TransactionRequest request, long deadlineNanos) {
        return route(request.transactionalId(), coordinator -> submit(coordinator, request, deadlineNanos));
    }

    CompletableFuture<TransactionReply> submit(
            TransactionCoordinator coordinator, TransactionRequest request, long deadlineNanos) {
        return coordinator
                .submit(request, OptionalLong.empty(), deadlineNanos)
                .thenCompose(reply -> reply instanceof TransactionReply.NeedsProducerId
                        ? producerIds
                                .next(coordinator.ownerOf(request))
                                .thenCompose(id -> coordinator.submit(request, OptionalLong.of(id), deadlineNanos))
                        : CompletableFuture.completedFuture(reply));
    }
}
