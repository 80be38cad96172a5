package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's replication targets: the other members and the registered observers. Uses lists rather than maps because
 * members are few and the send order must be deterministic.
 */
final class PeerSet {
    /** Observers are brokers that replicate the metadata group. The limit far exceeds any cluster's size. */
    static final int MAX_OBSERVERS = 1024;

    private final List<PeerProgress> members = new ArrayList<>();
    private final List<PeerProgress> observers = new ArrayList<>();

    /**
     * Updates the members from the current configuration, preserving existing progress. Removed members become
     * observers, so that they learn of their removal and stop campaigning.
     *
     * @param latestRound the latest heartbeat round sent
     */
    void syncWithConfiguration(GroupState state, long latestRound) {
        Configuration configuration = state.configuration();
        for (int i = members.size() - 1; i >= 0; i--) {
            PeerProgress peer = members.get(i);
            if (!configuration.isMember(peer.id)) {
                members.remove(i);
                peer.unlink();
                state.liveness.release(peer.id, latestRound);
                if (observers.size() < MAX_OBSERVERS) {
                    observers.add(peer);
                }
            }
        }
        addMissing(state, configuration.voters(), latestRound);
        addMissing(state, configuration.learners(), latestRound);
    }

    private void addMissing(GroupState state, List<ReplicaId> replicas, long latestRound) {
        for (ReplicaId replica : replicas) {
            if (replica.equals(state.self) || find(members, replica) != null) {
                continue;
            }
            // Discard any progress as an observer: a non-member may have deleted its log.
            observers.remove(find(observers, replica));
            members.add(unknownProgress(state, replica, latestRound));
        }
    }

    /** Assumes that the peer is up to date, as most are. Its match index stays 0 until it responds. */
    private static PeerProgress unknownProgress(GroupState state, ReplicaId replica, long latestRound) {
        return new PeerProgress(replica, state.log.lastIndex() + 1, state.nextSession(), latestRound, state.tick());
    }

    /**
     * Returns whether a response from this log of the peer counts. A voter counts only with the log that the
     * configuration names. Any other peer may change its log, and then starts again without progress.
     */
    boolean admitResponse(GroupState state, ReplicaId from, long logId, long latestRound) {
        PeerProgress peer = find(from);
        if (peer == null) {
            return true;
        }
        boolean isVoter = state.configuration().isVoter(from);
        boolean isExpected = isVoter
                ? state.configuration().isVoter(from, logId)
                : peer.logId().orElse(logId) == logId;
        peer.setHasLostLog(isVoter && !isExpected);
        if (isExpected) {
            return true;
        }
        peer.unlink();
        if (!isVoter) {
            List<PeerProgress> peers = members.contains(peer) ? members : observers;
            peers.set(peers.indexOf(peer), unknownProgress(state, from, latestRound));
        }
        return false;
    }

    /** The other members, voters and learners. */
    List<PeerProgress> members() {
        return members;
    }

    List<PeerProgress> observers() {
        return observers;
    }

    @Nullable
    PeerProgress find(ReplicaId replica) {
        PeerProgress member = find(members, replica);
        return member != null ? member : find(observers, replica);
    }

    private static @Nullable PeerProgress find(List<PeerProgress> peers, ReplicaId replica) {
        for (int i = 0; i < peers.size(); i++) {
            if (peers.get(i).id.equals(replica)) {
                return peers.get(i);
            }
        }
        return null;
    }
}
