package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.log.DiskState;

/**
 * Reports disk state changes to the core and transfers leadership away from an unhealthy disk. If no other voter is
 * eligible, this replica remains leader and serves reads and control entries. Event loop only.
 */
final class LeadershipShedding {
    private static final int INITIAL_DELAY_TICKS = 6;
    private static final int RETRY_TICKS = 20;
    /** Longer backoff after a timed-out transfer, since each attempt blocks proposals. */
    private static final int TIMEOUT_BACKOFF_TICKS = 200;

    private final HostedGroup group;
    private DiskState disk = DiskState.HEALTHY;
    private boolean isInProgress;
    private long nextTick;

    LeadershipShedding(HostedGroup group) {
        this.group = group;
    }

    void onDiskState(DiskState current) {
        if (!current.equals(disk)) {
            if (current.shouldNotLead() && !disk.shouldNotLead()) {
                // Peers may have the same disk problem. Wait for their next heartbeat responses.
                nextTick = Math.max(nextTick, group.status().tick() + INITIAL_DELAY_TICKS);
            }
            disk = current;
            group.step(new Input.DiskChanged(current));
        }
        if (disk.shouldNotLead()
                && !isInProgress
                && group.isLeader()
                && group.status().tick() >= nextTick) {
            isInProgress = true;
            group.transfer(null, new RetryScheduler());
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
            isInProgress = false;
            nextTick = group.status().tick() + pauseTicks;
        }
    }
}
