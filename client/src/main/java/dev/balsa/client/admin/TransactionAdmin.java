package dev.balsa.client.admin;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TransactionalIdNotFoundException;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.AbortTransactionRequest;
import dev.balsa.proto.v1.DescribeTransactionRequest;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.OptionalLong;

/** Administers transactions. Calls block, retry and fail like those of {@link BalsaAdmin}. Thread-safe. */
public final class TransactionAdmin {
    private final BrokerCalls calls;

    TransactionAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /**
     * Returns all transactional ids in order, without their partitions.
     *
     * @throws BalsaException if a coordinator is unreachable; the list is never partial
     */
    public List<TransactionDescription> list() {
        return BrokerCalls.allPages(
                after -> calls.call(
                        TransactionServiceGrpc.getListTransactionsMethod(),
                        ListTransactionsRequest.newBuilder()
                                .setStartAfter(after)
                                .build()),
                ListTransactionsResponse::getNextStartAfter,
                page -> page.getTransactionsList().stream().map(TransactionAdmin::description));
    }

    /** @throws TransactionalIdNotFoundException if the id was never initialized, or has expired */
    public TransactionDescription describe(String transactionalId) {
        DescribeTransactionRequest request = DescribeTransactionRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .build();
        return description(calls.call(TransactionServiceGrpc.getDescribeTransactionMethod(), request)
                .getTransaction());
    }

    /**
     * Aborts the id's open transaction, as its timeout would. The producer is not fenced: it gets an abortable error.
     *
     * @return false if no transaction was open, which is also the case if a lost attempt of this call has aborted it
     * @throws TransactionalIdNotFoundException if the id was never initialized, or has expired
     */
    public boolean abort(String transactionalId) {
        AbortTransactionRequest request = AbortTransactionRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .build();
        return calls.call(TransactionServiceGrpc.getAbortTransactionMethod(), request)
                .getAborted();
    }

    private static TransactionDescription description(dev.balsa.proto.v1.TransactionDescription message) {
        return new TransactionDescription(
                message.getTransactionalId(),
                state(message.getState()),
                message.getProducerId(),
                message.getProducerEpoch(),
                message.getTransactionTimeoutMs(),
                message.hasStartedAtMs() ? OptionalLong.of(message.getStartedAtMs()) : OptionalLong.empty(),
                message.getUpdatedAtMs(),
                message.getCoordinatorId(),
                message.getPartitionsList().stream()
                        .map(PartitionMessages::fromProto)
                        .toList(),
                message.getAwaitingMarkersList().stream()
                        .map(PartitionMessages::fromProto)
                        .toList());
    }

    private static TransactionState state(dev.balsa.proto.v1.TransactionState state) {
        return switch (state) {
            case TRANSACTION_STATE_EMPTY -> TransactionState.EMPTY;
            case TRANSACTION_STATE_ONGOING -> TransactionState.ONGOING;
            case TRANSACTION_STATE_PREPARE_COMMIT -> TransactionState.PREPARE_COMMIT;
            case TRANSACTION_STATE_PREPARE_ABORT -> TransactionState.PREPARE_ABORT;
            case TRANSACTION_STATE_COMPLETE_COMMIT -> TransactionState.COMPLETE_COMMIT;
            case TRANSACTION_STATE_COMPLETE_ABORT -> TransactionState.COMPLETE_ABORT;
            case TRANSACTION_STATE_UNSPECIFIED, UNRECOGNIZED -> TransactionState.UNKNOWN;
        };
    }
}
