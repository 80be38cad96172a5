package dev.balsa.broker.partition.fetch;

import dev.balsa.log.PartitionLog;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Decides which followers may serve reads, and tracks whether this one has readers. Event loop only. */
final class FollowerReads {
    /** A follower serves nothing once an entry that it knows to be committed has been unapplied for this long. */
    private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Bridges the pauses between the fetches of a consumer. */
    private static final long READER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final RaftGroup group;
    private final PartitionLog log;
    private boolean isLeader;
    private boolean hasReaders;
    private long lastReadNanos;
    private long targetIndex;
    private long targetNanos;

    FollowerReads(RaftGroup group, PartitionLog log) {
        this.group = group;
        this.log = log;
    }

    /** Returns the broker to which this leader refers the client, or empty to serve the read itself. */
    OptionalInt preferredReplica(ReadPreference preference) {
        if (!isLeader || preference.isNearby().test(log.descriptor().self().brokerId())) {
            return OptionalInt.empty();
        }
        int[] brokers = group.peers().stream()
                .filter(peer -> peer.memberType() == PeerStatus.MemberType.VOTER && peer.isCaughtUp() && peer.mayLead())
                .mapToInt(peer -> peer.replica().brokerId())
                .filter(preference.isNearby())
                .sorted()
                .toArray();
        // The readers of a partition share one follower and its cache, and partitions spread over the rack.
        return brokers.length == 0
                ? OptionalInt.empty()
                : OptionalInt.of(brokers[Math.floorMod(group.id().value(), brokers.length)]);
    }

    /** Whether this replica is in contact with a leader and keeps up with it. */
    boolean isCurrent(long appliedIndex, long nowNanos) {
        OptionalLong commitIndex = group.leaderCommitIndex(nowNanos);
        if (commitIndex.isEmpty()) {
            return false;
        }
        if (appliedIndex >= Math.min(targetIndex, commitIndex.getAsLong())) {
            targetIndex = commitIndex.getAsLong();
            targetNanos = nowNanos;
        }
        return nowNanos - targetNanos < MAX_LAG_NANOS;
    }

    void onRoleChanged(boolean leads) {
        isLeader = leads;
        log.setServesReaders(isLeader || hasReaders);
    }

    void onRead(long nowNanos) {
        lastReadNanos = nowNanos;
        setHasReaders(!isLeader);
    }

    /** Call it only while no reader waits. */
    void expireReaders(long nowNanos) {
        if (nowNanos - lastReadNanos >= READER_TIMEOUT_NANOS) {
            setHasReaders(false);
        }
    }

    /** The time until {@link #expireReaders} has work, or {@link Long#MAX_VALUE}. */
    long nanosToExpiry(long nowNanos) {
        return hasReaders ? lastReadNanos + READER_TIMEOUT_NANOS - nowNanos : Long.MAX_VALUE;
    }

    private void setHasReaders(boolean now) {
        if (now != hasReaders) {
            hasReaders = now;
            group.setHasReaders(now);
            log.setServesReaders(isLeader || now);
        }
    }
}
