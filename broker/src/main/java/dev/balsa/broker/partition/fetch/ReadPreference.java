package dev.balsa.broker.partition.fetch;

import java.util.function.IntPredicate;

/**
 * The replicas that may serve a read (KIP-392).
 *
 * @param isNearby tests whether the client prefers the broker with this id; called on the event loop. A leader that is
 *     not nearby refers the client to a nearby follower that has caught up.
 */
public record ReadPreference(boolean allowsFollower, IntPredicate isNearby) {
    /** Only a leader with a read lease. */
    public static final ReadPreference LEADER = new ReadPreference(false, _ -> true);

    /** The leader or follower that receives the read. */
    public static final ReadPreference ANY_REPLICA = new ReadPreference(true, _ -> true);
}
