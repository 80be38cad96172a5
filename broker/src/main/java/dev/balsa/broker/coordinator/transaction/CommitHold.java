package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Delays the commit decisions of one leader term while a backup takes its consistent cut. Delayed commands still count
 * toward the coordinator's limit of pending requests. Event loop only.
 */
final class CommitHold {
    private final String cutId;
    private final long deadlineNanos;
    private final Map<String, List<TransactionCommand>> delayed = new LinkedHashMap<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();

    /** The ids with unconfirmed commit markers. Null while decisions from before the hold may be uncommitted. */
    private @Nullable Set<String> awaited;

    CommitHold(String cutId, long deadlineNanos) {
        this.cutId = cutId;
        this.deadlineNanos = deadlineNanos;
    }

    String cutId() {
        return cutId;
    }

    /** Completes once every committed transaction has its marker at all of its participants. */
    CompletableFuture<Void> drained() {
        return drained;
    }

    /**
     * Takes the command if it would commit an open transaction. A repeated commit passes, and an abort does not
     * overtake a commit: otherwise the late commit could end the next transaction of a producer that keeps its epoch.
     */
    boolean delay(TransactionCommand command, TransactionsState state) {
        String name = command.request.transactionalId();
        boolean waits = switch (command.request) {
            case TransactionRequest.End end -> isOpen(state, end.transaction()) && (end.isCommit() || delays(name));
            case TransactionRequest.EndWrite end -> isOpen(state, end.transaction()) && end.baseOffsets() != null;
            default -> false;
        };
        if (waits) {
            delayed.computeIfAbsent(name, _ -> new ArrayList<>()).add(command);
        }
        return waits;
    }

    private static boolean isOpen(TransactionsState state, TransactionIdentity transaction) {
        TransactionalId id = state.ids().getResident(transaction.transactionalId());
        return id != null && id.open() != null && id.producer().equals(ProducerEpoch.of(transaction));
    }

    boolean delays(String name) {
        return delayed.containsKey(name);
    }

    /** All earlier decisions are applied, and these ids have unconfirmed commit markers. */
    void await(Set<String> names) {
        awaited = new HashSet<>(names);
        if (names.isEmpty()) {
            drained.complete(null);
        }
    }

    /** The id has no unconfirmed commit marker. */
    void onConfirmed(String name) {
        if (awaited != null && awaited.remove(name) && awaited.isEmpty()) {
            drained.complete(null);
        }
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }

    /** Ends the hold, and returns the delayed commands. */
    List<TransactionCommand> end() {
        drained.completeExceptionally(
                new FailureException(
                        ErrorReason.NO_LEADER,
                        "committed transactions did not reach all of their partitions in time for the backup; see `balsa cluster health`"));
        return delayed.values().stream().flatMap(List::stream).toList();
    }

    static FailureException broken() {
        return new FailureException(
                ErrorReason.NO_LEADER,
                "a transaction coordinator resumed its commits before the backup had its consistent cut; retry");
    }
}
