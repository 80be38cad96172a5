package dev.balsa.broker.api.routing;

import dev.balsa.broker.metadata.MetadataSource;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses a third broker to pass on a request between a transaction's coordinator and a participant. One broken link
 * leaves both of them with a majority, so no election would ever reconnect them. Thread-safe.
 */
public final class Intermediaries {
    private final int brokerId;
    private final MetadataSource metadata;
    private final KnownLeaders leaders;
    private final AtomicInteger rotation = new AtomicInteger();

    public Intermediaries(int brokerId, MetadataSource metadata, KnownLeaders leaders) {
        this.brokerId = brokerId;
        this.metadata = metadata;
        this.leaders = leaders;
    }

    /** Returns the other reachable brokers in turn, except the given one. */
    public OptionalInt next(int exceptId) {
        List<Integer> candidates = metadata.image().brokers().keySet().stream()
                .filter(id -> id != brokerId && id != exceptId && leaders.isReachable(id))
                .toList();
        return candidates.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(candidates.get(Math.floorMod(rotation.getAndIncrement(), candidates.size())));
    }

    /** Returns an intermediary if the target is known to be unreachable, which saves waiting for a timeout. */
    public OptionalInt ifUnreachable(int targetId) {
        return leaders.isReachable(targetId) ? OptionalInt.empty() : next(targetId);
    }
}
