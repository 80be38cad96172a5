package dev.balsa.broker.replication.leadership;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.ReplicaStats;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Adds the out-of-sync replicas of the groups that this broker leads to its leadership announcements. It reads only
 * what the replicas have published, and announces only changes, so idle groups neither wake nor cause traffic.
 */
public final class InSyncAnnouncer {
    /** The time between calls of {@link #poll}. */
    public static final long INTERVAL_MS = 1_000;

    private final int brokerId;
    private final LeadershipTable leaderships;
    private final LongSupplier statsVersion;
    private final Supplier<Map<RaftGroupId, ReplicaStats>> stats;
    private long polledVersion = -1;
    private Map<RaftGroupId, Leadership> unconfirmed = Map.of();

    /** @param statsVersion grows after every change of {@code stats} */
    public InSyncAnnouncer(
            int brokerId,
            LeadershipTable leaderships,
            LongSupplier statsVersion,
            Supplier<Map<RaftGroupId, ReplicaStats>> stats) {
        this.brokerId = brokerId;
        this.leaderships = leaderships;
        this.statsVersion = statsVersion;
        this.stats = stats;
    }

    /** Announces what two calls in a row have seen, since a new leader first has to probe. Call it from one thread. */
    public void poll() {
        long version = statsVersion.getAsLong() + leaderships.version();
        if (version == polledVersion && unconfirmed.isEmpty()) {
            return;
        }
        polledVersion = version;
        Map<RaftGroupId, Leadership> changes = new TreeMap<>();
        stats.get().forEach((group, replica) -> {
            Leadership known = replica.role() == Role.LEADER ? leaderships.leadership(group) : null;
            if (known != null
                    && known.brokerId() == brokerId
                    && !known.outOfSync().equals(replica.outOfSyncBrokers())) {
                changes.put(group, new Leadership(known.term(), brokerId, replica.outOfSyncBrokers(), known.reason()));
            }
        });
        changes.forEach((group, announcement) -> {
            if (announcement.equals(unconfirmed.get(group))) {
                leaderships.announce(group, announcement);
            }
        });
        unconfirmed = changes;
    }
}
