package dev.balsa.raft.runtime;

import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Publishes one replica's {@link ReplicaStats} when they change, so that monitoring never visits the event loop. It
 * has no timer: a leader updates it on the ticks that it has to run anyway. Event loop only, except for {@link
 * #stats}.
 */
final class ReplicaMonitor {
    /** A voter may lag by one to two such periods, which are two seconds by default. */
    private static final int LAG_TICKS = 40;

    /** The interval of updates while work is outstanding. It gives followers time to respond to a new leader. */
    private static final int UPDATE_TICKS = 4;

    private final RaftCore core;
    private final Consumer<ElectionCounts> elections;
    private final Runnable onPublished;
    private final Map<Integer, Long> totalLag;
    private Map<Integer, Long> lag = Map.of();
    private boolean isStopped;
    private long requiredIndex;
    private long nextRequiredIndex;
    private long periodStartTick;
    private long updatedTick;
    private volatile ReplicaStats stats;

    /** @param totalLag by broker id; shared with other monitors, each of which adds its changes */
    ReplicaMonitor(
            GroupLog log,
            RaftCore core,
            Map<Integer, Long> totalLag,
            Consumer<ElectionCounts> elections,
            Runnable onPublished) {
        this.totalLag = totalLag;
        this.onPublished = onPublished;
        this.core = core;
        this.elections = elections;
        stats = new ReplicaStats(log, Role.FOLLOWER, false, 0, 0, List.of());
    }

    ReplicaStats stats() {
        return stats;
    }

    void onRoleChanged(RaftStatus status) {
        clearLag();
        boolean isLeader = status.role() == Role.LEADER;
        if (isLeader) {
            elections.accept(ElectionCounts.WON);
            requiredIndex = status.commitIndex();
            nextRequiredIndex = requiredIndex;
            periodStartTick = status.tick();
            updatedTick = status.tick();
        } else if (stats.role() == Role.CANDIDATE) {
            elections.accept(ElectionCounts.LOST);
        }
        // Followers have had no time to respond to a new leader.
        int voters = isLeader ? status.configuration().voters().size() : 0;
        publish(new ReplicaStats(stats.log(), status.role(), status.leader() != null, voters, voters, List.of()));
    }

    void onHalted() {
        clearLag();
        publish(new ReplicaStats(stats.log(), Role.HALTED, false, 0, 0, List.of()));
    }

    /**
     * Call after the core has processed a tick.
     *
     * @param isDue whether the tick has sent heartbeats, or is the last one
     */
    void onTick(boolean isDue) {
        ReplicaStats last = stats;
        if (last.role() != Role.LEADER || (!isDue && core.tick() - updatedTick < UPDATE_TICKS)) {
            return;
        }
        updatedTick = core.tick();
        if (core.tick() - periodStartTick >= LAG_TICKS) {
            periodStartTick = core.tick();
            requiredIndex = nextRequiredIndex;
            nextRequiredIndex = core.commitIndex();
        }
        int voters = core.voterCount();
        int inSync = core.inSyncVoters(requiredIndex);
        List<Integer> outOfSync = core.outOfSyncBrokers(requiredIndex);
        publishLag(outOfSync.isEmpty() ? Map.of() : lagOf(outOfSync));
        if (voters != last.voters() || inSync != last.inSyncVoters() || !outOfSync.equals(last.outOfSyncBrokers())) {
            publish(new ReplicaStats(last.log(), Role.LEADER, true, voters, inSync, outOfSync));
        }
    }

    private void publish(ReplicaStats changed) {
        stats = changed;
        onPublished.run();
    }

    void onStopped() {
        clearLag();
        isStopped = true;
    }

    private void clearLag() {
        publishLag(Map.of());
    }

    /** The position of a peer that has acknowledged nothing to this leader is unknown. */
    private Map<Integer, Long> lagOf(List<Integer> brokers) {
        Map<Integer, Long> entries = new TreeMap<>();
        for (PeerStatus peer : core.peers()) {
            if (peer.matchIndex() > 0 && brokers.contains(peer.replica().brokerId())) {
                entries.put(peer.replica().brokerId(), Math.max(0, core.commitIndex() - peer.matchIndex()));
            }
        }
        return entries;
    }

    /** Changes each total in one step, since other threads read them. */
    private void publishLag(Map<Integer, Long> current) {
        if (!isStopped && !current.equals(lag)) {
            Map<Integer, Long> changes = new TreeMap<>(current);
            lag.forEach((broker, entries) -> changes.merge(broker, -entries, Long::sum));
            changes.forEach((broker, entries) -> totalLag.merge(broker, entries, Long::sum));
            lag = current;
        }
    }
}
