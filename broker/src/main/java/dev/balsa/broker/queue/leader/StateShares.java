package dev.balsa.broker.queue.leader;

import java.util.HashMap;
import java.util.Map;

/**
 * Divides the budget for unfinished records fairly. A queue may grow in a partition while more is free than its
 * principal, the queue and that partition hold together. So many partitions do not crowd out another queue, and many
 * queues do not crowd out another principal. Thread-safe.
 */
final class StateShares {
    /** Growth lowers the free bytes, and raises the three amounts that they are compared with. */
    private static final int EFFECTS_OF_GROWTH = 4;

    private final QueueMemory.Budget budget;
    private final Map<Long, Long> queueBytes = new HashMap<>();
    private final Map<String, Long> principalBytes = new HashMap<>();

    StateShares(QueueMemory.Budget budget) {
        this.budget = budget;
    }

    Share open(long queueId) {
        return new Share(queueId);
    }

    private static <K> void add(Map<K, Long> held, K owner, long bytes) {
        held.compute(owner, (_, old) -> {
            long sum = (old == null ? 0 : old) + bytes;
            return sum == 0 ? null : sum;
        });
    }

    /** The memory of one queue in one partition that this broker leads. Each instance belongs to one thread. */
    final class Share {
        private final long queueId;
        private String principal = "";
        private long heldBytes;

        private Share(long queueId) {
            this.queueId = queueId;
        }

        /** @param name of the latest consumer; empty without authentication, since all clients would be one */
        void setPrincipal(String name) {
            if (!name.equals(principal)) {
                long bytes = heldBytes;
                setHeldBytes(0);
                principal = name;
                setHeldBytes(bytes);
            }
        }

        void setHeldBytes(long bytes) {
            long change = bytes - heldBytes;
            if (change != 0) {
                heldBytes = bytes;
                budget.add(change);
                synchronized (StateShares.this) {
                    add(queueBytes, queueId, change);
                    add(principalBytes, principal, principal.isEmpty() ? 0 : change);
                }
            }
        }

        private long weight() {
            synchronized (StateShares.this) {
                return principalBytes.getOrDefault(principal, 0L) + queueBytes.getOrDefault(queueId, 0L) + heldBytes;
            }
        }

        /** By how much it may grow to deliver records. */
        long roomBytes() {
            return Math.max(0, budget.freeBytes() - weight()) / EFFECTS_OF_GROWTH;
        }

        /** By how much it may grow to read keys ahead, which leaves an eighth of the budget to deliveries. */
        long readAheadBytes() {
            return Math.max(0, budget.freeBytes() - budget.account.limitBytes() / 8 - weight()) / EFFECTS_OF_GROWTH;
        }

        /** Whether others have grown so much that it should free what it can do without. */
        boolean isExceeded() {
            return 2 * budget.freeBytes() < weight();
        }

        boolean isBudgetExhausted() {
            return budget.isExhausted();
        }
    }
}
