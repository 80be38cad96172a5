package dev.balsa.broker.coordinator.transaction;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The deadlines of open transactions on the monotonic clock. Followers keep them too, so neither a failover nor a wall
 * clock that is set back extends a transaction. Event loop only.
 */
final class TransactionDeadlines {
    private record Deadline(long transactionNumber, long nanos) {}

    private final Map<String, Deadline> byName = new LinkedHashMap<>();

    /** Starts or stops the timeout of an id whose committed state has changed. */
    void observe(TransactionalId id, long nowNanos) {
        Deadline known = byName.get(id.name());
        if (id.open() == null) {
            byName.remove(id.name());
        } else if (known == null || known.transactionNumber() != id.transactionNumber()) {
            long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(id.owner().timeoutMs());
            byName.put(id.name(), new Deadline(id.transactionNumber(), nowNanos + timeoutNanos));
        }
    }

    boolean isEmpty() {
        return byName.isEmpty();
    }

    void forget(String name) {
        byName.remove(name);
    }

    /** Observes a state that was loaded or installed as a whole. */
    void observe(TransactionsState state, long nowNanos) {
        byName.keySet().removeIf(name -> state.ids().getResident(name) == null);
        state.ids().resident().forEach(id -> observe(id, nowNanos));
    }

    /**
     * Moves deadlines forward to what the wall clock says, if that is earlier. A new leader does this once, because it
     * may have seen a transaction late, after a restart or while catching up.
     */
    void tighten(TransactionsState state, long wallMs, long nowNanos) {
        for (TransactionalId id : state.ids().resident()) {
            TransactionalId.Open open = id.open();
            Deadline known = byName.get(id.name());
            if (open != null && known != null) {
                int timeoutMs = id.owner().timeoutMs();
                long remainingMs = Math.clamp(open.startedAtMs() + timeoutMs - wallMs, 0, timeoutMs);
                long nanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(remainingMs);
                if (nanos - known.nanos() < 0) {
                    byName.put(id.name(), new Deadline(known.transactionNumber(), nanos));
                }
            }
        }
    }

    List<TransactionRequest.TimeOut> overdue(long nowNanos) {
        List<TransactionRequest.TimeOut> overdue = new ArrayList<>();
        byName.forEach((name, deadline) -> {
            if (nowNanos - deadline.nanos() >= 0) {
                overdue.add(new TransactionRequest.TimeOut(name, deadline.transactionNumber()));
            }
        });
        return overdue;
    }
}
