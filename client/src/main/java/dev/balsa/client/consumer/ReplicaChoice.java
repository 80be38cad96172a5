package dev.balsa.client.consumer;

import dev.balsa.client.net.Leader;
import org.jspecify.annotations.Nullable;

/** Chooses the replica from which a consumer with a rack reads one partition (KIP-392). */
final class ReplicaChoice {
    /** The leader is asked again after this time, since the placement may have changed. */
    private static final long FOLLOWER_MS = 300_000;

    /** The leader may keep naming a follower that this client cannot use, so requests omit the rack for this time. */
    private static final long LEADER_ONLY_MS = 10_000;

    private @Nullable String follower;
    private long untilMs = Long.MIN_VALUE;

    FetchRoute route(Leader leader, long nowMs) {
        if (nowMs >= untilMs) {
            follower = null;
            return new FetchRoute(leader.endpoint(), true);
        }
        return follower == null ? new FetchRoute(leader.endpoint(), false) : new FetchRoute(follower, true);
    }

    boolean isFollower() {
        return follower != null;
    }

    void useFollower(String endpoint, long nowMs) {
        follower = endpoint;
        untilMs = nowMs + FOLLOWER_MS;
    }

    void useLeader(long nowMs) {
        follower = null;
        untilMs = nowMs + LEADER_ONLY_MS;
    }
}
