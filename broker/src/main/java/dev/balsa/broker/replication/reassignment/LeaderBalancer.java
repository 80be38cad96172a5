package dev.balsa.broker.replication.reassignment;

import dev.balsa.common.net.Backoff;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the leader of one group hands over: at once if its broker is drained or slow, and otherwise when the
 * preferred leader has been healthy and kept up with its work for a while. Each leader decides alone, so balancing
 * needs no controller. Event loop only.
 */
final class LeaderBalancer {

    /** Ten times the longest heartbeat interval. */
    private static final int MAX_SILENT_TICKS = 40;

    /** The groups of a returning broker move in this many waves, so that their pauses do not coincide. */
    private static final int WAVES = 8;

    private static final int LASTING_FAILURES = 3;
    private static final long MIN_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final int wave;
    private int term;
    private @Nullable ReplicaId candidate;
    private long healthySinceNanos;
    private long failedNanos;
    private int failures;
    private boolean isBackingOff;

    LeaderBalancer(RaftGroupId group) {
        wave = Math.floorMod(group.value(), WAVES);
    }

    /**
     * Returns the voter that should take over now, if any. Call it at least once per second while leading, unless
     * {@link #isSettled}.
     *
     * @param target in order of preference
     */
    @Nullable
    ReplicaId successor(
            RaftStatus status,
            List<ReplicaId> target,
            LeaderPreference preference,
            Supplier<List<PeerStatus>> peers,
            long nowNanos) {
        ReplicaId preferred = eligible(target, preference).findFirst().orElse(status.self());
        ReplicaId watched = status.term() == term ? candidate : null;
        term = status.term();
        candidate = null;
        isBackingOff = failures > 0
                && nowNanos - failedNanos < Backoff.exponential(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS, failures);
        if (isBackingOff) {
            return null;
        }
        boolean isPreferred = preferred.equals(status.self());
        if (!isPreferred && preference.drained().contains(status.self().brokerId())) {
            return bestAvailable(target, preference, peers.get());
        }
        if (!preference.faster().isEmpty()) {
            List<ReplicaId> faster = eligible(target, preference)
                    .filter(replica -> preference.faster().contains(replica.brokerId()))
                    .toList();
            candidate = faster.isEmpty() ? null : faster.getFirst();
            healthySinceNanos = nowNanos;
            return bestAvailable(faster, preference, peers.get());
        }
        if (isPreferred
                || preference.delay().isEmpty()
                || peers.get().stream().noneMatch(peer -> peer.replica().equals(preferred) && isHealthy(peer))) {
            return null;
        }
        candidate = preferred;
        boolean hasCapacity = preference.hasCapacity().test(preferred.brokerId());
        if (!hasCapacity || !preferred.equals(watched)) {
            healthySinceNanos = nowNanos;
        }
        long delayNanos = preference.delay().get().toNanos();
        boolean isDue = hasCapacity && nowNanos - healthySinceNanos >= delayNanos + delayNanos / 2 / WAVES * wave;
        // Under load a healthy follower is often one round behind, so only the moment of the transfer requires more.
        return isDue ? bestAvailable(List.of(preferred), preference, peers.get()) : null;
    }

    /** Whether the last call of {@link #successor} left no delay running. */
    boolean isSettled() {
        return candidate == null && !isBackingOff;
    }

    /** Returns the first voter of the target that can take over without delay. */
    static @Nullable ReplicaId bestAvailable(
            List<ReplicaId> target, LeaderPreference preference, List<PeerStatus> peers) {
        return eligible(target, preference)
                .filter(replica -> peers.stream()
                        .anyMatch(peer -> peer.replica().equals(replica) && isHealthy(peer) && peer.isCaughtUp()))
                .findFirst()
                .orElse(null);
    }

    /** A failed transfer pauses writes for an election timeout, so it is repeated less and less often. */
    void onTransferFailed(long nowNanos) {
        failedNanos = nowNanos;
        failures++;
    }

    boolean keepsFailing() {
        return failures >= LASTING_FAILURES;
    }

    void onTransferred() {
        failures = 0;
    }

    private static Stream<ReplicaId> eligible(List<ReplicaId> target, LeaderPreference preference) {
        return target.stream().filter(replica -> !preference.drained().contains(replica.brokerId()));
    }

    private static boolean isHealthy(PeerStatus peer) {
        return peer.memberType() == PeerStatus.MemberType.VOTER
                && peer.isReplicating()
                && peer.mayLead()
                && peer.ticksSinceContact() <= MAX_SILENT_TICKS;
    }
}
