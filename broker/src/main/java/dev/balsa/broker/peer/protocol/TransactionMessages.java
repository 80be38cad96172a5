package dev.balsa.broker.peer.protocol;

import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.api.transaction.TransactionDescription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Maps the transaction messages that both client and peer RPCs use. */
public final class TransactionMessages {
    private TransactionMessages() {}

    /** @throws FailureException {@code INVALID_REQUEST} if the epoch is out of range */
    public static TransactionIdentity identity(TransactionalProducer message) throws FailureException {
        int epoch = message.getProducerEpoch();
        if (epoch < 0 || epoch > Short.MAX_VALUE) {
            throw Failure.of(
                            ErrorReason.INVALID_REQUEST,
                            "producer_epoch is " + epoch
                                    + "; use that of the last InitTransactions or EndTransaction response")
                    .toException();
        }
        return new TransactionIdentity(message.getTransactionalId(), message.getProducerId(), (short) epoch);
    }

    public static TransactionalProducer message(TransactionIdentity transaction) {
        return TransactionalProducer.newBuilder()
                .setTransactionalId(transaction.transactionalId())
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.producerEpoch())
                .build();
    }

    public static TransactionState state(TransactionDescription.State state) {
        return switch (state) {
            case EMPTY -> TransactionState.TRANSACTION_STATE_EMPTY;
            case ONGOING -> TransactionState.TRANSACTION_STATE_ONGOING;
            case PREPARE_COMMIT -> TransactionState.TRANSACTION_STATE_PREPARE_COMMIT;
            case PREPARE_ABORT -> TransactionState.TRANSACTION_STATE_PREPARE_ABORT;
            case COMPLETE_COMMIT -> TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT;
            case COMPLETE_ABORT -> TransactionState.TRANSACTION_STATE_COMPLETE_ABORT;
        };
    }

    public static dev.balsa.proto.v1.TransactionDescription message(TransactionDescription description) {
        var message = dev.balsa.proto.v1.TransactionDescription.newBuilder()
                .setTransactionalId(description.transactionalId())
                .setState(state(description.state()))
                .setProducerId(description.producer().producerId())
                .setProducerEpoch(description.producer().epoch())
                .setTransactionTimeoutMs(description.timeoutMs())
                .setUpdatedAtMs(description.updatedAtMs())
                .setCoordinatorId(description.coordinatorId())
                .setLastSequence(description.lastSequence());
        description.startedAtMs().ifPresent(message::setStartedAtMs);
        description.partitions().forEach(partition -> message.addPartitions(CommonMessages.target(partition)));
        description
                .awaitingMarkers()
                .forEach(partition -> message.addAwaitingMarkers(CommonMessages.target(partition)));
        return message.build();
    }

    /** Omits ids in a state that this version does not know. */
    public static TransactionApi.Page page(ListTransactionsResponse response) {
        List<TransactionDescription> transactions = new ArrayList<>();
        for (var message : response.getTransactionsList()) {
            for (TransactionDescription.State state : TransactionDescription.State.values()) {
                if (state(state) == message.getState()) {
                    transactions.add(new TransactionDescription(
                            message.getTransactionalId(),
                            state,
                            new ProducerEpoch(message.getProducerId(), (short) message.getProducerEpoch()),
                            message.getTransactionTimeoutMs(),
                            message.hasStartedAtMs() ? OptionalLong.of(message.getStartedAtMs()) : OptionalLong.empty(),
                            message.getUpdatedAtMs(),
                            message.getCoordinatorId(),
                            List.of(),
                            List.of(),
                            message.getLastSequence()));
                }
            }
        }
        return new TransactionApi.Page(transactions, response.getNextStartAfter(), response.getCoveredPartitionsList());
    }
}
