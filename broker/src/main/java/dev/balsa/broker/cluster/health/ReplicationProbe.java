package dev.balsa.broker.cluster.health;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows one Raft group during one health check. The target is the end of the leader's log when the check starts: a
 * fixed target covers every acknowledged write, yet followers reach it under any load that they keep up with. Confined
 * to the group's event loop.
 */
final class ReplicationProbe {
    private final long tickMs;
    private final Set<ReplicaId> caughtUp = new HashSet<>();
    private @Nullable RaftStatus start;

    ReplicationProbe(long tickMs) {
        this.tickMs = tickMs;
    }

    /**
     * Returns the progress of all replicas since the first sample, or an empty list if this replica is not the leader.
     */
    List<BrokerReport.Progress> sample(RaftStatus status, List<PeerStatus> peers) {
        if (status.role() != Role.LEADER) {
            return List.of();
        }
        // A membership change moves the target: a voter that lacks the new configuration would campaign with the old
        // one.
        if (start == null
                || start.term() != status.term()
                || !start.configuration().equals(status.configuration())) {
            start = status;
            caughtUp.clear();
        }
        List<BrokerReport.Progress> progress = new ArrayList<>();
        progress.add(new BrokerReport.Progress(
                status.self(),
                status.isVoter(),
                true,
                status.durableIndex() >= start.lastIndex(),
                status.durableIndex(),
                0));
        for (PeerStatus peer : peers) {
            boolean responding = status.tick() - peer.ticksSinceContact() > start.tick();
            // The match index never decreases, so only the replication mode reveals a follower that has lost entries.
            if (responding && peer.isReplicating() && peer.matchIndex() >= start.lastIndex()) {
                caughtUp.add(peer.replica());
            }
            progress.add(new BrokerReport.Progress(
                    peer.replica(),
                    peer.memberType() == PeerStatus.MemberType.VOTER,
                    responding,
                    caughtUp.contains(peer.replica()),
                    peer.matchIndex(),
                    responding || peer.matchIndex() > 0 ? peer.ticksSinceContact() * tickMs : BrokerReport.UNKNOWN));
        }
        return progress;
    }
}
