package dev.balsa.chaos.simulated;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.Halt;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Makes replicas of one broker process halt, and notices the halts that it has not caused. */
final class ReplicaHalts {
    private static final String CAUSE = "an injected halt";

    /** A replica is reopened three times. */
    private static final int HALTS_UNTIL_REBUILD = 4;

    /** A replica's log that makes it halt as soon as it runs. */
    private static final class Defect {
        final GroupLog log;
        final Runnable beforeRebuild;
        int remaining;
        int halts;

        @Nullable
        RaftGroup halted;

        Defect(GroupLog log, int times, Runnable beforeRebuild) {
            this.log = log;
            this.remaining = times;
            this.beforeRebuild = beforeRebuild;
        }
    }

    private final List<Defect> defects = new ArrayList<>();
    private final Set<RaftGroupId> affected = new HashSet<>();
    private @Nullable Halt unexplained;

    /**
     * Halts the replica this many times, unless it gets another log first.
     *
     * @param beforeRebuild runs once the broker has stopped the replica to discard it
     */
    void inject(RaftGroup replica, int times, Runnable beforeRebuild) {
        defects.add(new Defect(replica.log(), times, beforeRebuild));
        affected.add(replica.id());
    }

    /** Whether a halt of this group's replica has ever been injected into this process. */
    boolean hasAffected(RaftGroupId group) {
        return affected.contains(group);
    }

    /**
     * Call it before the event loop runs.
     *
     * @return whether a replica halts for the first time
     */
    boolean strike(MultiRaftHost host) {
        boolean isFirst = false;
        for (Defect defect : defects) {
            RaftGroup replica = host.group(defect.log.descriptor().group());
            if (replica != null
                    && defect.remaining > 0
                    && replica.log().equals(defect.log)
                    && !replica.equals(defect.halted)) {
                defect.remaining--;
                isFirst |= defect.halts++ == 0;
                defect.halted = replica;
                replica.execute(() -> {
                    throw new IllegalStateException(CAUSE);
                });
            }
        }
        return isFirst;
    }

    /** Call it after the event loop has run. */
    void watch(MultiRaftHost host) {
        for (Defect defect : List.copyOf(defects)) {
            if (defect.halts >= HALTS_UNTIL_REBUILD
                    && host.group(defect.log.descriptor().group()) == null) {
                defects.remove(defect);
                defect.beforeRebuild.run();
            }
        }
    }

    void onHalted(Halt halt) {
        if (unexplained == null && !halt.reason().contains(CAUSE)) {
            unexplained = halt;
        }
    }

    /** Returns the first halt that was not injected, even if the replica has recovered; otherwise null. */
    @Nullable
    Halt unexplained() {
        return unexplained;
    }
}
