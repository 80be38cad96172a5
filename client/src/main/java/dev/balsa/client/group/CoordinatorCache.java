package dev.balsa.client.group;

import dev.balsa.client.net.Leader;
import org.jspecify.annotations.Nullable;

/** Caches the location of a coordinator. Shared by the application and heartbeat threads. */
public final class CoordinatorCache {
    private final ClusterBinding cluster;
    private @Nullable Leader known;
    private int unreachableEpoch = -1;
    private long unreachableUntilMs;

    public CoordinatorCache(ClusterBinding cluster) {
        this.cluster = cluster;
    }

    ClusterBinding cluster() {
        return cluster;
    }

    /** Returns the coordinator, or null if it is unknown or in backoff. */
    synchronized @Nullable Leader reachable(long nowMs) {
        return known != null && (known.epoch() > unreachableEpoch || nowMs >= unreachableUntilMs) ? known : null;
    }

    /** Returns the last known address, or null. */
    synchronized @Nullable String endpoint() {
        return known == null ? null : known.endpoint();
    }

    /** Returns the end of the backoff; in the past if there is none. */
    synchronized long unreachableUntilMs() {
        return known == null || known.epoch() > unreachableEpoch ? Long.MIN_VALUE : unreachableUntilMs;
    }

    /** Applies a hint if it has a higher epoch, or a new address in the same epoch. Returns whether it was applied. */
    synchronized boolean update(Leader leader) {
        Leader before = known;
        if (before != null
                && (leader.epoch() < before.epoch()
                        || (leader.epoch() == before.epoch()
                                && leader.endpoint().equals(before.endpoint())))) {
            return false;
        }
        known = leader;
        return true;
    }

    /** Backs off from an unresponsive or deposed coordinator, unless a higher epoch appears. */
    synchronized void markUnreachable(Leader called, long untilMs) {
        if (called.epoch() >= unreachableEpoch) {
            unreachableEpoch = called.epoch();
            unreachableUntilMs = untilMs;
        }
    }

    /** Returns whether a coordinator with a higher epoch is known. */
    synchronized boolean isSuperseded(Leader called) {
        return known != null && known.epoch() > called.epoch();
    }
}
