package dev.balsa.broker.replication.retention;

import dev.balsa.log.PartitionLog;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.concurrent.TimeUnit;

/**
 * Defers the deletion of segments that are still needed: by this replica, to rebuild its state from the last snapshot
 * after a crash, or by a follower that is catching up from the log start. Event loop only.
 */
public final class SegmentPin {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Exceeds the time a peer needs to write the entries in flight. */
    private static final int PEER_TIMEOUT_TICKS = 200;

    private final RaftGroup group;
    private final PartitionLog log;
    private final DerivedState state;
    private final long maxPinnedBytes;
    private long heldFromIndex;
    private long lastPollNanos;
    private boolean hasPolled;
    private boolean isSettled;
    /** False while the snapshot file is missing or corrupt although the log has been truncated. */
    private boolean coversLogStart;

    public SegmentPin(RaftGroup group, PartitionLog log, DerivedState state, RetentionSettings settings) {
        this.group = group;
        this.log = log;
        this.state = state;
        this.maxPinnedBytes = settings.maxPinnedBytes();
    }

    /** Whether the last tick found nothing to wait for. */
    public boolean isSettled() {
        return isSettled;
    }

    public void tick(long nowNanos) {
        isSettled = false;
        if (hasPolled && nowNanos - lastPollNanos < POLL_INTERVAL_NANOS) {
            return;
        }
        hasPolled = true;
        lastPollNanos = nowNanos;
        long durableIndex = state.durableIndex();
        long deletableBytes = log.bytesPendingDeletion();
        coversLogStart =
                coversLogStart || durableIndex >= log.snapshotMetadata().id().index();
        isSettled = coversLogStart && deletableBytes == 0;
        if (!coversLogStart
                || (deletableBytes > 0 && durableIndex < group.status().commitIndex())) {
            state.flushSoon();
        }
        long neededIndex = Math.min(durableIndex + 1, pinnedFromIndex(deletableBytes));
        if (neededIndex != heldFromIndex) {
            heldFromIndex = neededIndex;
            log.retainFrom(neededIndex);
        }
    }

    /**
     * Pins a bounded amount, so a slow follower cannot fill this disk; it receives another snapshot instead.
     * Unreachable followers pin nothing.
     */
    private long pinnedFromIndex(long deletableBytes) {
        long pinnedIndex = group.pinnedIndex();
        return pinnedIndex == Long.MAX_VALUE || deletableBytes > maxPinnedBytes || !isAnyPeerCatchingUp()
                ? Long.MAX_VALUE
                : pinnedIndex + 1;
    }

    private boolean isAnyPeerCatchingUp() {
        return group.peers().stream()
                .anyMatch(peer -> !peer.isCaughtUp() && peer.ticksSinceContact() <= PEER_TIMEOUT_TICKS);
    }
}
