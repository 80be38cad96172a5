package dev.balsa.raft.runtime;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;

/**
 * Reports disk state changes to the core and transfers leadership away from an unhealthy disk. If no other voter is
 * eligible, this replica remains leader and serves reads and control entries. Event loop only.
 */
final class DiskStateMonitor {
    private static final int INITIAL_DELAY_TICKS = 6;
    private static final int RETRY_TICKS = 20;
    /** Longer backoff after a timed-out transfer, since each attempt blocks proposals. */
    private static final int TIMEOUT_BACKOFF_TICKS = 200;

    private final HostedGroup group;
    private DiskState disk = DiskState.HEALTHY;
    /** Initially true: corruption found when the log was opened may already be repaired. */
    private boolean needsTermReload = true;

    private boolean isTransferring;
    private long nextTransferTick;
    private long comparedTick = -1;

    DiskStateMonitor(HostedGroup group) {
        this.group = group;
    }

    /** Whether polling can pause. A stale congestion would reject the next write, and a transfer may need a retry. */
    boolean isIdle() {
        return disk.capacity() != DiskState.Capacity.CONGESTED && !(needsTransfer(disk) && group.isLeader());
    }

    /** The owner of the host announces only the start of a disk problem, so the group polls for what follows. */
    boolean isHealthy() {
        return disk.equals(DiskState.HEALTHY);
    }

    /** Whether the next {@link #poll} would find another state. Looks only once in each tick of the event loop. */
    boolean hasChanged(long loopTick) {
        boolean isDue = loopTick != comparedTick;
        comparedTick = loopTick;
        return isDue && !group.log().diskState().equals(disk);
    }

    /** Call it before a message. All groups share the reserve, so it can run out between two polls. */
    void pollIfOnReserve() {
        if (disk.capacity() == DiskState.Capacity.RESERVE) {
            poll();
        }
    }

    /** Call it before an entry is admitted. A disk with room for regular entries may have none for a large one. */
    void pollIfLarge(int entryBytes) {
        if (entryBytes > Entry.MAX_REGULAR_BYTES) {
            group.log().expectLargeEntry(entryBytes);
            poll();
        }
    }

    void poll() {
        DiskState current = group.log().diskState();
        // The core needs the repaired terms before a healthy disk makes it eligible to lead.
        reloadTermsIfRepaired(current);
        if (!current.equals(disk)) {
            if (needsTransfer(current) && !needsTransfer(disk)) {
                // Peers may have the same disk problem. Wait for their next heartbeat responses.
                nextTransferTick = Math.max(nextTransferTick, group.status().tick() + INITIAL_DELAY_TICKS);
            }
            if (current.isSlow() != disk.isSlow() || current.isFull() != disk.isFull()) {
                group.onSharedDiskChanged();
            }
            disk = current;
            group.step(new Input.DiskChanged(current));
        }
        if (needsTransfer(disk)
                && !isTransferring
                && group.isLeader()
                && group.status().tick() >= nextTransferTick) {
            isTransferring = true;
            group.transfer(null, CampaignReason.DISK, new RetryScheduler());
        }
    }

    /** Mere slowness is left to the application, which knows whether another broker is faster. */
    private boolean needsTransfer(DiskState disk) {
        return disk.isFull()
                || disk.isCorrupt()
                || (disk.isSlow() && group.log().yieldsLeadership());
    }

    /** As leader, the core cannot replicate from entries that were corrupt at startup until it knows their terms. */
    private void reloadTermsIfRepaired(DiskState current) {
        if (current.isCorrupt()) {
            needsTermReload = true;
        } else if (needsTermReload) {
            needsTermReload = false;
            group.step(new Input.TermsRead(group.log().terms()));
        }
    }

    private final class RetryScheduler implements TransferCallback {
        @Override
        public void onTransferred(int term) {
            scheduleRetry(RETRY_TICKS);
        }

        @Override
        public void onFailed(TransferFailure reason) {
            scheduleRetry(reason == TransferFailure.TIMED_OUT ? TIMEOUT_BACKOFF_TICKS : RETRY_TICKS);
        }

        private void scheduleRetry(int pauseTicks) {
            isTransferring = false;
            nextTransferTick = group.status().tick() + pauseTicks;
        }
    }
}
