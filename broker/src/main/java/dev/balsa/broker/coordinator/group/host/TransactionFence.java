package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps a transactional commit from being stored after its transaction's marker, where it would stay pending for ever.
 * Thread-safe.
 *
 * <p>A commit opens a {@link Watch} before it registers with the transaction coordinator. A successful registration
 * proves that the marker is sent later. If the leader has not changed, that marker has therefore either reached the
 * watch or follows the commit in the log. Ended transactions need not be remembered.
 */
final class TransactionFence {
    /** The events since one commit began. */
    final class Watch {
        private final long producerId;
        private final long openedAtRoleChange = roleChanges;
        private long highestEnded = Long.MIN_VALUE;

        private Watch(long producerId) {
            this.producerId = producerId;
        }

        /** @throws FailureException if the transaction's marker may precede a commit that is decided now */
        void check(TransactionKey transaction) throws FailureException {
            synchronized (TransactionFence.this) {
                if (transaction.number() <= highestEnded) {
                    branches.mark(RareBranch.MARKER_OVERTAKES_OFFSETS);
                    throw new FailureException(
                            ErrorReason.TRANSACTION_ABORTED,
                            "the transaction ended before its offsets were stored; abort it and start another");
                }
                if (openedAtRoleChange != roleChanges) {
                    throw new FailureException(
                            ErrorReason.NO_LEADER, "the group coordinator changed during the commit; retry");
                }
            }
        }

        void close() {
            synchronized (TransactionFence.this) {
                watches.computeIfPresent(producerId, (_, open) -> open.remove(this) && open.isEmpty() ? null : open);
            }
        }
    }

    private final Map<Long, List<Watch>> watches = new HashMap<>();
    private final RareBranches branches;
    private long roleChanges;

    TransactionFence(RareBranches branches) {
        this.branches = branches;
    }

    synchronized Watch watch(long producerId) {
        Watch watch = new Watch(producerId);
        watches.computeIfAbsent(producerId, _ -> new ArrayList<>()).add(watch);
        return watch;
    }

    /** Must be called before the marker is queued. */
    synchronized void onMarker(TransactionKey transaction) {
        for (Watch watch : watches.getOrDefault(transaction.producerId(), List.of())) {
            watch.highestEnded = Math.max(watch.highestEnded, transaction.number());
        }
    }

    synchronized void onRoleChange() {
        roleChanges++;
    }
}
