package dev.balsa.broker.bootstrap;

import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides how often and in how much detail a node compares lineages with each other node. In a small cluster, it does
 * so with all of them frequently. In a large one, that holds only for the nodes that share a Raft group with it, and a
 * message repeats nothing that grows with the cluster. Node thread only.
 */
final class ProbeSchedule {
    /** A cluster is large if a node has more peers than this. */
    private static final int GOSSIP_FANOUT = 8;

    private static final int GOSSIP_INTERVAL_MS = 2_000;
    private static final int CONTACT_MS = 1_500;
    /** Two samples must fit into the time for which a clock reading counts. */
    private static final int DISTANT_INTERVAL_MS = 4_000;

    private static final int REFRESH_INTERVAL_MS = 2_000;

    /** How much of the lineages a message carries. */
    enum Detail {
        /** Those of the sender and the receiver, without partners. */
        BRIEF,
        /** Those of the sender and the receiver. */
        PAIR,
        COMPLETE
    }

    private static final class Peer {
        /** Empty if the next request must be complete. */
        OptionalLong gossipDueMs = OptionalLong.empty();

        OptionalLong digest = OptionalLong.empty();
        /** Both nodes' digests after the last complete exchange. */
        List<OptionalLong> exchanged = List.of();
        /** This node's partners as the peer has accepted them. */
        @Nullable
        Map<String, Long> partners;
    }

    private final int nodeId;
    private final LineageStore store;
    private final Supplier<Collection<List<ReplicaId>>> voterSets;
    private final Map<Integer, Peer> peers = new HashMap<>();
    /** The admitted nodes that share no Raft group with this one; empty in a small cluster. */
    private Set<Integer> distant = Set.of();

    private int admitted;
    private long refreshDueMs;

    ProbeSchedule(int nodeId, LineageStore store, Supplier<Collection<List<ReplicaId>>> voterSets) {
        this.nodeId = nodeId;
        this.store = store;
        this.voterSets = voterSets;
    }

    void refresh(long nowMs, Set<Integer> admittedIds) {
        admitted = admittedIds.size();
        if (nowMs >= refreshDueMs) {
            refreshDueMs = nowMs + REFRESH_INTERVAL_MS;
            Set<Integer> others = new HashSet<>();
            if (isLarge()) {
                others.addAll(admittedIds);
                voterSets.get().stream()
                        .map(voters -> voters.stream().map(ReplicaId::brokerId).toList())
                        .filter(ids -> ids.contains(nodeId))
                        .forEach(ids -> ids.forEach(others::remove));
            }
            distant = others;
        }
    }

    private boolean isLarge() {
        return admitted > GOSSIP_FANOUT;
    }

    /** The digest to advertise. */
    OptionalLong digest() {
        return isLarge() ? OptionalLong.of(store.digest()) : OptionalLong.empty();
    }

    /** The time after a successful probe before which no other is needed. */
    int minIntervalMs(int peerId) {
        return distant.contains(peerId) ? DISTANT_INTERVAL_MS : 0;
    }

    /** The time after which a peer counts as silent. */
    int contactMs(int peerId) {
        return CONTACT_MS + minIntervalMs(peerId);
    }

    /** Returns the detail of the next request to a peer. */
    Detail next(int peerId, boolean isAdmitted, long nowMs) {
        Peer peer = peer(peerId);
        boolean isInSync = isLarge()
                && peer.digest.isPresent()
                && (peer.digest.equals(digest()) || peer.exchanged.equals(List.of(digest(), peer.digest)));
        if (!isAdmitted || peer.gossipDueMs.isEmpty() || (nowMs >= peer.gossipDueMs.getAsLong() && !isInSync)) {
            peer.gossipDueMs = OptionalLong.of(nextGossipMs(nowMs, nodeId + peerId, admitted));
            peer.partners = null;
            return Detail.COMPLETE;
        }
        if (nowMs >= peer.gossipDueMs.getAsLong()) {
            peer.gossipDueMs = OptionalLong.of(nextGossipMs(nowMs, nodeId + peerId, admitted));
        }
        return isLarge() && peer.digest.isPresent() && store.partners().equals(peer.partners)
                ? Detail.BRIEF
                : Detail.PAIR;
    }

    /** Makes the next request to a peer complete. */
    void requireComplete(int peerId) {
        peer(peerId).gossipDueMs = OptionalLong.empty();
    }

    /** @param isAccepted each node has found that the other continues what it remembers */
    void onResponse(NodeState request, NodeState response, boolean isAccepted) {
        Peer peer = peer(response.getNodeId());
        peer.digest = response.hasDigest() ? OptionalLong.of(response.getDigest()) : OptionalLong.empty();
        if (!isAccepted) {
            peer.partners = null;
            return;
        }
        if (!request.getBrief()) {
            peer.partners = request.getLineage().getPartnersMap();
        }
        if (response.getComplete()) {
            peer.exchanged = List.of(digest(), peer.digest);
        }
    }

    private Peer peer(int peerId) {
        return peers.computeIfAbsent(peerId, _ -> new Peer());
    }

    /**
     * Returns when a peer receives all lineages again. In a large cluster the peers take turns and pass on what they
     * learn, since a message grows with the square of the number of nodes.
     *
     * @param phase spreads the peers over the intervals
     */
    static long nextGossipMs(long nowMs, int phase, int peers) {
        int intervals = Math.max(1, Math.ceilDiv(peers, GOSSIP_FANOUT));
        long skipped = Math.floorMod(phase - nowMs / GOSSIP_INTERVAL_MS - 1, intervals);
        return nowMs + (skipped + 1) * GOSSIP_INTERVAL_MS;
    }
}
