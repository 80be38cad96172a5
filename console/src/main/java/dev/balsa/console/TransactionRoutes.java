package dev.balsa.console;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Transactional ids and their latest transactions. */
final class TransactionRoutes {
    private static final int MAX_LISTED = 1_000;

    /** @param truncated whether more ids match the filters */
    record Transactions(List<TransactionBody> transactions, boolean truncated) {}

    /**
     * @param producerId a string, since JavaScript would round it
     * @param openMs null unless a transaction is open
     */
    record TransactionBody(
            String id,
            String state,
            String producerId,
            int producerEpoch,
            int timeoutMs,
            @Nullable Long openMs,
            long updatedAtMs,
            int coordinator,
            List<PartitionId> partitions,
            List<PartitionId> awaitingMarkers) {}

    /** @param aborted false if no transaction was open */
    record Aborted(boolean aborted) {}

    private TransactionRoutes() {}

    /** With {@code unfinished=true}, lists only ids whose transaction is open or awaits its markers. */
    static Transactions list(Call call) throws FailureException {
        ListTransactionsRequest.Builder query = ListTransactionsRequest.newBuilder();
        if (call.query().text("unfinished", "").equals("true")) {
            query.addStates(TransactionState.TRANSACTION_STATE_ONGOING)
                    .addStates(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT)
                    .addStates(TransactionState.TRANSACTION_STATE_PREPARE_ABORT);
        }
        List<TransactionBody> found = new ArrayList<>();
        do {
            ListTransactionsResponse page = call.await(call.api().transactions().list(call.context(), query.build()));
            page.getTransactionsList().stream()
                    .filter(transaction -> call.query().matchesFilter(transaction.getTransactionalId()))
                    .forEach(transaction -> found.add(body(transaction)));
            query.setStartAfter(page.getNextStartAfter());
        } while (!query.getStartAfter().isEmpty() && found.size() <= MAX_LISTED);
        return new Transactions(found.stream().limit(MAX_LISTED).toList(), found.size() > MAX_LISTED);
    }

    static TransactionBody describe(Call call) throws FailureException {
        return body(call.await(
                call.api().transactions().describe(call.context(), call.query().text("id"))));
    }

    static Aborted abort(Call call) throws FailureException {
        return new Aborted(call.await(
                call.api().transactions().abort(call.context(), call.query().text("id"))));
    }

    private static TransactionBody body(TransactionDescription transaction) {
        return new TransactionBody(
                transaction.getTransactionalId(),
                transaction.getState().name().replace("TRANSACTION_STATE_", ""),
                Long.toString(transaction.getProducerId()),
                transaction.getProducerEpoch(),
                transaction.getTransactionTimeoutMs(),
                transaction.hasStartedAtMs()
                        ? Math.max(0, System.currentTimeMillis() - transaction.getStartedAtMs())
                        : null,
                transaction.getUpdatedAtMs(),
                transaction.getCoordinatorId(),
                CommonMessages.partitions(transaction.getPartitionsList()),
                CommonMessages.partitions(transaction.getAwaitingMarkersList()));
    }
}
