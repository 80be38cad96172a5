package dev.balsa.raft.deferral;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.FollowerState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Divides a leader's followers into those that get its new entries at once, and those that can wait.
 *
 * @param immediate the voters that get them at once
 * @param deferred not empty
 * @param timeoutNanos the time within which the entries should commit
 */
record MajorityChoice(List<ReplicaId> immediate, List<ReplicaId> deferred, long timeoutNanos) {
    /**
     * Takes voters in order of preference until they form a majority with the leader. A voter that lags gets the
     * entries at once when it is its turn, so that it catches up, but does not count.
     *
     * @param latencies by broker id
     * @return null if no follower can wait
     */
    static @Nullable MajorityChoice of(
            ReplicaId leader,
            List<FollowerState> followers,
            IntFunction<AppendLatency> latencies,
            DeferralLimits limits,
            long nowNanos) {
        AppendLatency ownDisk = latencies.apply(leader.brokerId());
        if (ownDisk.estimateNanos(nowNanos) == AppendLatency.TOO_SLOW) {
            return null;
        }
        long[] estimates = new long[followers.size()];
        int voters = 1;
        for (int i = 0; i < estimates.length; i++) {
            FollowerState follower = followers.get(i);
            voters += follower.isVoter() ? 1 : 0;
            estimates[i] = follower.isVoter()
                    ? latencies.apply(follower.replica().brokerId()).estimateNanos(nowNanos)
                    : AppendLatency.TOO_SLOW;
        }
        long timeoutNanos = ownDisk.timeoutNanos();
        List<ReplicaId> immediate = new ArrayList<>(voters - 1);
        for (int missing = voters / 2; missing > 0; ) {
            int next = preferred(leader, followers, estimates, limits);
            if (next < 0) {
                return null;
            }
            estimates[next] = AppendLatency.TOO_SLOW;
            FollowerState follower = followers.get(next);
            immediate.add(follower.replica());
            if (follower.isUpToDate()) {
                missing--;
                timeoutNanos = Math.max(
                        timeoutNanos,
                        latencies.apply(follower.replica().brokerId()).timeoutNanos());
            }
        }
        List<ReplicaId> deferred = new ArrayList<>(followers.size());
        for (FollowerState follower : followers) {
            if (follower.mayWait() && !immediate.contains(follower.replica())) {
                deferred.add(follower.replica());
            }
        }
        return deferred.isEmpty() ? null : new MajorityChoice(immediate, deferred, timeoutNanos);
    }

    /** Returns the position of the best follower among those that are about as fast as the fastest, or -1. */
    private static int preferred(
            ReplicaId leader, List<FollowerState> followers, long[] estimates, DeferralLimits limits) {
        long fastestNanos = AppendLatency.TOO_SLOW;
        for (long estimate : estimates) {
            fastestNanos = Math.min(fastestNanos, estimate);
        }
        int best = -1;
        for (int i = 0; i < estimates.length; i++) {
            if (estimates[i] != AppendLatency.TOO_SLOW
                    && !limits.isSlower(estimates[i], fastestNanos)
                    && (best < 0 || precedes(leader, followers.get(i), followers.get(best)))) {
                best = i;
            }
        }
        return best;
    }

    /** A follower that cannot wait gets the entries anyway. The ring gives each broker the same share of the rest. */
    private static boolean precedes(ReplicaId leader, FollowerState follower, FollowerState other) {
        return follower.mayWait() == other.mayWait()
                ? leader.ringDistanceTo(follower.replica()) < leader.ringDistanceTo(other.replica())
                : other.mayWait();
    }
}
