package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.quorum.Majority;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Computes the leader's quorum values from peer progress. Only voters of the current configuration count, including the
 * leader only if it is one (KAFKA-16530, KAFKA-16531).
 */
final class CommitTracker {
    private static final ToLongFunction<PeerProgress> MATCH_INDEX = PeerProgress::matchIndex;
    private static final ToLongFunction<PeerProgress> CONTACT_TICK = PeerProgress::contactTick;
    private static final ToLongFunction<PeerProgress> ACKED_ROUND = PeerProgress::ackedRound;

    private static final ToLongFunction<PeerProgress> RENEWED_TICK = PeerProgress::renewedTick;

    private final GroupState state;
    private final PeerSet peers;
    private long[] values = new long[8];

    CommitTracker(GroupState state, PeerSet peers) {
        this.state = state;
        this.peers = peers;
    }

    /** The highest index durable on a majority. The leader counts with its own durable index. */
    long durableIndex() {
        return quorumValue(MATCH_INDEX, state.durability.durableIndex());
    }

    /** The latest tick since which a majority has been in contact. */
    long contactTick() {
        return quorumValue(CONTACT_TICK, state.tick());
    }

    /** The send tick of the latest pings that a majority accepted as heartbeats, or 0. */
    long renewedTick() {
        return quorumValue(RENEWED_TICK, state.tick());
    }

    /** The latest heartbeat round acknowledged by a majority, or 0. */
    long ackedRound(long latestRound) {
        return quorumValue(ACKED_ROUND, latestRound);
    }

    private long quorumValue(ToLongFunction<PeerProgress> ofPeer, long own) {
        Configuration configuration = state.configuration();
        List<ReplicaId> voters = configuration.voters();
        if (values.length < voters.size()) {
            values = new long[voters.size()];
        }
        for (int i = 0; i < voters.size(); i++) {
            ReplicaId voter = voters.get(i);
            if (voter.equals(state.self)) {
                values[i] = own;
            } else {
                PeerProgress peer = peers.find(voter);
                values[i] = peer == null ? 0 : ofPeer.applyAsLong(peer);
            }
        }
        return voters.isEmpty() ? 0 : Majority.quorumValue(values, voters.size());
    }
}
