package dev.balsa.broker.bootstrap;

import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.NodeState;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Decides whether a peer belongs to this node's branch of the cluster. Copies of data directories have the cluster id
 * and the incarnations of their originals, so only their lineages and addresses tell them apart. Node thread only.
 */
final class BranchChecker {
    /** The result of verifying a peer's message. */
    sealed interface Verdict {
        /** The peer's fences and the lineages that it remembers apply to this node. */
        record Verified() implements Verdict {}

        /** The message is ignored; the response to a later probe can verify the peer. */
        record Unverified() implements Verdict {}

        /** The message is ignored, because the peer may be a copy or belong to a cluster of copies. */
        record Foreign(String reason) implements Verdict {}
    }

    private final LineageStore store;
    private final Supplier<Map<Integer, Endpoint>> listed;

    /** @param listed the peer addresses in this node's configuration and metadata */
    BranchChecker(LineageStore store, Supplier<Map<Integer, Endpoint>> listed) {
        this.store = store;
        this.listed = listed;
    }

    /** @param isResponse this node chose the address, whereas a request can come from any machine */
    Verdict check(NodeState peer, boolean isResponse) {
        if (!store.fenced().keySet().containsAll(peer.getFencedMap().keySet())) {
            return checkFence(peer, isResponse);
        }
        boolean hasMoved = hasMoved(peer.getLineage());
        if (hasMoved && !(store.relation(peer.getLineage()) instanceof LineageRelation.Continues)) {
            return new Verdict.Foreign("it runs an older copy of that node's data directory at a new address");
        }
        if (hasMoved || isUnknown(peer)) {
            for (DirectoryLineage known : peer.getKnownList()) {
                if (isOwn(known) ? hasMoved && isCopyOfOwn(known) : isCopyOfPeer(known)) {
                    return new Verdict.Foreign("it has replicated with a copy of node " + known.getNodeId());
                }
            }
        }
        // Probes go to the new address only after the old one, where the original may still run, has failed.
        return hasMoved && !isResponse ? new Verdict.Unverified() : new Verdict.Verified();
    }

    /** A recovery counts only if its survivors are the directories that this node knows, where it knows them. */
    private Verdict checkFence(NodeState peer, boolean isResponse) {
        if (!(store.relation(peer.getLineage()) instanceof LineageRelation.Continues)) {
            return new Verdict.Foreign("it was recovered from an older copy of that node's data directory");
        }
        if (hasMoved(peer.getLineage()) || (!isResponse && isUnknown(peer) && isListedElsewhere(peer.getLineage()))) {
            return new Verdict.Foreign("it was recovered at an address that this node does not list for it");
        }
        for (DirectoryLineage known : peer.getKnownList()) {
            if (!peer.containsFenced(known.getIncarnation()) && isOtherSurvivor(known, isUnknown(peer))) {
                return new Verdict.Foreign("it was recovered with a copy of node " + known.getNodeId());
            }
        }
        return isResponse && peer.getComplete() ? new Verdict.Verified() : new Verdict.Unverified();
    }

    /** @param checkAddress no known directory has vouched for the survivor's address */
    private boolean isOtherSurvivor(DirectoryLineage known, boolean checkAddress) {
        if (!isOwn(known)) {
            return store.relation(known) instanceof LineageRelation.Forked || (checkAddress && hasMoved(known));
        }
        // A branch that has not replicated since the fork is an ordinary restored directory, and the peer its witness.
        return switch (LineageRelation.of(known, store.own())) {
            case LineageRelation.Continues _ -> false;
            case LineageRelation.Behind _ -> true;
            case LineageRelation.Forked fork -> !fork.partners().isEmpty() || (checkAddress && isCopyOfOwn(known));
        };
    }

    private boolean isCopyOfOwn(DirectoryLineage known) {
        DirectoryLineage own = store.own();
        return !known.getEndpoint().equals(own.getEndpoint())
                && !(LineageRelation.of(known, own) instanceof LineageRelation.Continues);
    }

    private boolean isCopyOfPeer(DirectoryLineage known) {
        return hasMoved(known) && store.relation(known) instanceof LineageRelation.Forked fork && fork.later();
    }

    private boolean isOwn(DirectoryLineage lineage) {
        return lineage.getIncarnation().equals(store.own().getIncarnation());
    }

    private boolean isUnknown(NodeState peer) {
        return store.peer(peer.getIncarnation()) == null;
    }

    /** Whether a known directory is neither where this node last met it nor where it is listed. */
    private boolean hasMoved(DirectoryLineage lineage) {
        DirectoryLineage remembered = store.peer(lineage.getIncarnation());
        return remembered != null
                && !remembered.getEndpoint().equals(lineage.getEndpoint())
                && !String.valueOf(listed.get().get(lineage.getNodeId())).equals(lineage.getEndpoint());
    }

    private boolean isListedElsewhere(DirectoryLineage lineage) {
        Endpoint address = listed.get().get(lineage.getNodeId());
        return address != null && !address.toString().equals(lineage.getEndpoint());
    }
}
