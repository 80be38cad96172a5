package dev.balsa.raft.runtime;

import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import java.util.function.Consumer;

/**
 * Publishes one replica's {@link ReplicaStats} when they change, so that monitoring never visits the event loop. It
 * has no timer: a leader updates it with the heartbeats that it sends anyway. Event loop only, except for {@link
 * #stats}.
 */
final class ReplicaMonitor {
    /** A voter may lag by one to two such periods, which are two seconds by default. */
    private static final int LAG_TICKS = 40;

    private final RaftCore core;
    private final Consumer<ElectionCounts> elections;
    private final Runnable onPublished;
    private long requiredIndex;
    private long nextRequiredIndex;
    private long periodStartTick;
    private volatile ReplicaStats stats;

    ReplicaMonitor(GroupLog log, RaftCore core, Consumer<ElectionCounts> elections, Runnable onPublished) {
        this.onPublished = onPublished;
        this.core = core;
        this.elections = elections;
        stats = new ReplicaStats(log, Role.FOLLOWER, false, 0, 0);
    }

    ReplicaStats stats() {
        return stats;
    }

    void onRoleChanged(RaftStatus status) {
        boolean isLeader = status.role() == Role.LEADER;
        if (isLeader) {
            elections.accept(ElectionCounts.WON);
            requiredIndex = 0;
            nextRequiredIndex = status.commitIndex();
            periodStartTick = status.tick();
        } else if (stats.role() == Role.CANDIDATE) {
            elections.accept(ElectionCounts.LOST);
        }
        // Followers have had no time to respond to a new leader.
        int voters = isLeader ? status.configuration().voters().size() : 0;
        publish(new ReplicaStats(stats.log(), status.role(), status.leader() != null, voters, voters));
    }

    void onHalted() {
        publish(new ReplicaStats(stats.log(), Role.HALTED, false, 0, 0));
    }

    /** Call after the core has processed a tick. */
    void onTick() {
        ReplicaStats last = stats;
        if (last.role() != Role.LEADER) {
            return;
        }
        if (core.tick() - periodStartTick >= LAG_TICKS) {
            periodStartTick = core.tick();
            requiredIndex = nextRequiredIndex;
            nextRequiredIndex = core.commitIndex();
        }
        int voters = core.voterCount();
        int inSync = core.inSyncVoters(requiredIndex);
        if (voters != last.voters() || inSync != last.inSyncVoters()) {
            publish(new ReplicaStats(last.log(), Role.LEADER, true, voters, inSync));
        }
    }

    private void publish(ReplicaStats changed) {
        stats = changed;
        onPublished.run();
    }
}
