package dev.balsa.simulation.invariant;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.cluster.LogImage;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNode;

/**
 * I10: a node requests a vote, grants one, acknowledges entries or becomes leader only after the corresponding state is
 * durable. A higher durable term also passes: writes are ordered, and the node can no longer vote or accept entries in
 * the old term.
 */
final class PersistBeforeSend extends Invariant {
    private final SimCluster cluster;

    PersistBeforeSend(SimCluster cluster) {
        super("I10");
        this.cluster = cluster;
    }

    @Override
    public void onSend(SimNode node, Effects.Send send) {
        switch (send.message()) {
            case RaftMessage.VoteResponse m -> {
                if (m.granted()) {
                    checkVote(node, m.term(), send.to());
                }
            }
            case RaftMessage.RequestVote m -> checkCandidate(node, m);
            case RaftMessage.AppendAccepted m -> checkLog(node, m.term(), m.durableIndex(), send.to());
            case RaftMessage.HeartbeatResponse m -> checkLog(node, m.term(), m.durableIndex(), send.to());
            case RaftMessage.PreVoteRequest m -> {}
            case RaftMessage.PreVoteResponse m -> {}
            case RaftMessage.AppendEntries m -> {}
            case RaftMessage.AppendRejected m -> {}
            case RaftMessage.Heartbeat m -> {}
            case RaftMessage.ObserverHello m -> {}
            case RaftMessage.TimeoutNow m -> {}
            case RaftMessage.LeaderHint m -> {}
            case RaftMessage.Liveness m -> {}
            case RaftMessage.InstallSnapshot m -> {}
            case RaftMessage.SnapshotProgress m -> {}
        }
    }

    /**
     * A leader whose term is not on its disk could, after a crash, lead the same term again and fill it differently.
     */
    @Override
    public void onIteration(Iteration iteration) {
        SimNode node = iteration.node();
        int term = iteration.after().term();
        boolean isNew =
                iteration.after().role() == Role.LEADER && iteration.before().role() != Role.LEADER;
        if (isNew && node.disk().hardState().term() < term) {
            throw violated("n" + node.number() + " leads term " + term + " with "
                    + node.disk().hardState() + " on disk");
        }
    }

    private void checkVote(SimNode node, int term, ReplicaId candidate) {
        HardState onDisk = node.disk().hardState();
        boolean isDurable = onDisk.term() > term || (onDisk.term() == term && candidate.equals(onDisk.votedFor()));
        if (!isDurable) {
            throw violated("n" + node.number() + " grants " + candidate + " its vote in term " + term + " with "
                    + onDisk + " on disk");
        }
    }

    /**
     * A candidate's term and advertised last entry must be durable. Otherwise it could crash and win the same term with
     * a shorter log.
     */
    private void checkCandidate(SimNode node, RaftMessage.RequestVote request) {
        if (node.status().term() == request.term() && node.status().role() != Role.CANDIDATE) {
            // The node gave up while the request awaited its fsync, and may have followed a leader since. Its log may
            // have changed, but it never campaigns in this term again, and ignores the responses.
            return;
        }
        int onDisk = node.disk().hardState().term();
        boolean isDurable = onDisk > request.term()
                || (onDisk == request.term() && node.disk().log().termAt(request.lastIndex()) == request.lastTerm());
        if (!isDurable) {
            throw violated("n" + node.number() + " campaigns with " + request + ", but its disk has "
                    + node.disk().hardState() + " and a log that ends at "
                    + node.disk().log().lastIndex());
        }
    }

    private void checkLog(SimNode node, int term, long durableIndex, ReplicaId to) {
        LogImage onDisk = node.disk().log();
        if (node.disk().hardState().term() > term) {
            return;
        }
        if (durableIndex <= onDisk.base().index()) {
            return;
        }
        if (onDisk.termAt(durableIndex) < 0) {
            throw violated("n" + node.number() + " acknowledges index " + durableIndex + " with a disk that ends at "
                    + onDisk.lastIndex());
        }
        SimNode leader = cluster.node(to);
        if (leader == null || !leader.isLeader() || leader.status().term() != term) {
            return;
        }
        if (durableIndex > leader.log().base().index()
                && leader.log().termAt(durableIndex) != onDisk.termAt(durableIndex)) {
            throw violated("n" + node.number() + " acknowledges to n" + leader.number() + " index " + durableIndex
                    + " but has term " + onDisk.termAt(durableIndex) + " there and the leader "
                    + leader.log().termAt(durableIndex));
        }
    }
}
