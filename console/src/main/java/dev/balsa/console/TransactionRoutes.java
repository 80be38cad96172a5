package dev.balsa.console;

import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.api.transaction.TransactionDescription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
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
            TransactionDescription.State state,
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
        Set<TransactionDescription.State> states =
                call.query().text("unfinished", "").equals("true")
                        ? EnumSet.of(
                                TransactionDescription.State.ONGOING,
                                TransactionDescription.State.PREPARE_COMMIT,
                                TransactionDescription.State.PREPARE_ABORT)
                        : EnumSet.allOf(TransactionDescription.State.class);
        List<TransactionBody> found = new ArrayList<>();
        String startAfter = "";
        do {
            var query = new TransactionApi.ListQuery(states, startAfter);
            TransactionApi.Page page = call.await(call.api().transactions().list(call.context(), query, false));
            page.transactions().stream()
                    .filter(transaction -> call.query().matchesFilter(transaction.transactionalId()))
                    .forEach(transaction -> found.add(body(transaction)));
            startAfter = page.nextStartAfter();
        } while (!startAfter.isEmpty() && found.size() <= MAX_LISTED);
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
        OptionalLong startedAtMs = transaction.startedAtMs();
        return new TransactionBody(
                transaction.transactionalId(),
                transaction.state(),
                Long.toString(transaction.producer().producerId()),
                transaction.producer().epoch(),
                transaction.timeoutMs(),
                startedAtMs.isEmpty() ? null : Math.max(0, System.currentTimeMillis() - startedAtMs.getAsLong()),
                transaction.updatedAtMs(),
                transaction.coordinatorId(),
                transaction.partitions(),
                transaction.awaitingMarkers());
    }
}
