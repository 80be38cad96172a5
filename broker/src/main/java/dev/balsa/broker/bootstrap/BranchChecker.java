package dev.balsa.broker.bootstrap;

import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.DirectoryHistory;
import dev.balsa.proto.internal.v1.NodeState;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Decides whether a peer belongs to this node's branch of the cluster. Copies of data directories have the cluster id
 * and the incarnations of their originals, so only their histories and addresses tell them apart. Node thread only.
 */
final class BranchChecker {
    /** The result of verifying a peer's message. */
    sealed interface Verdict {
        /** The peer's fences and the histories that it remembers apply to this node. */
        record Verified() implements Verdict {}

        /** The message is ignored; the response to a later probe can verify the peer. */
        record Unverified() implements Verdict {}

        /** The message is ignored, because the peer may be a copy or belong to a cluster of copies. */
        record Foreign(String reason) implements Verdict {}
    }

    private final HistoryStore store;
    private final Supplier<Map<Integer, Endpoint>> listed;

    /** @param listed the peer addresses in this node's configuration and metadata */
    BranchChecker(HistoryStore store, Supplier<Map<Integer, Endpoint>> listed) {
        this.store = store;
        this.listed = listed;
    }

    /** @param isResponse this node chose the address, whereas a request can come from any machine */
    Verdict check(NodeState peer, boolean isResponse) {
        if (!store.fenced().keySet().containsAll(peer.getFencedMap().keySet())) {
            return checkFence(peer, isResponse);
        }
        boolean hasMoved = hasMoved(peer.getHistory());
        if (hasMoved && !(store.lineage(peer.getHistory()) instanceof Lineage.Continues)) {
            return new Verdict.Foreign("it runs an older copy of that node's data directory at a new address");
        }
        if (hasMoved || isUnknown(peer)) {
            for (DirectoryHistory known : peer.getKnownList()) {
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
        if (!(store.lineage(peer.getHistory()) instanceof Lineage.Continues)) {
            return new Verdict.Foreign("it was recovered from an older copy of that node's data directory");
        }
        if (hasMoved(peer.getHistory()) || (!isResponse && isUnknown(peer) && isListedElsewhere(peer.getHistory()))) {
            return new Verdict.Foreign("it was recovered at an address that this node does not list for it");
        }
        for (DirectoryHistory known : peer.getKnownList()) {
            if (!peer.containsFenced(known.getIncarnation()) && isOtherSurvivor(known, isUnknown(peer))) {
                return new Verdict.Foreign("it was recovered with a copy of node " + known.getNodeId());
            }
        }
        return isResponse && peer.getComplete() ? new Verdict.Verified() : new Verdict.Unverified();
    }

    /** @param checkAddress no known directory has vouched for the survivor's address */
    private boolean isOtherSurvivor(DirectoryHistory known, boolean checkAddress) {
        if (!isOwn(known)) {
            return store.lineage(known) instanceof Lineage.Forked || (checkAddress && hasMoved(known));
        }
        // A branch that has not replicated since the fork is an ordinary restored directory, and the peer its witness.
        return switch (Lineage.of(known, store.own())) {
            case Lineage.Continues _ -> false;
            case Lineage.Behind _ -> true;
            case Lineage.Forked fork -> !fork.partners().isEmpty() || (checkAddress && isCopyOfOwn(known));
        };
    }

    private boolean isCopyOfOwn(DirectoryHistory known) {
        DirectoryHistory own = store.own();
        return !known.getEndpoint().equals(own.getEndpoint()) && !(Lineage.of(known, own) instanceof Lineage.Continues);
    }

    private boolean isCopyOfPeer(DirectoryHistory known) {
        return hasMoved(known) && store.lineage(known) instanceof Lineage.Forked fork && fork.later();
    }

    private boolean isOwn(DirectoryHistory history) {
        return history.getIncarnation().equals(store.own().getIncarnation());
    }

    private boolean isUnknown(NodeState peer) {
        return store.peer(peer.getIncarnation()) == null;
    }

    /** Whether a known directory is neither where this node last met it nor where it is listed. */
    private boolean hasMoved(DirectoryHistory history) {
        DirectoryHistory remembered = store.peer(history.getIncarnation());
        return remembered != null
                && !remembered.getEndpoint().equals(history.getEndpoint())
                && !String.valueOf(listed.get().get(history.getNodeId())).equals(history.getEndpoint());
    }

    private boolean isListedElsewhere(DirectoryHistory history) {
        Endpoint address = listed.get().get(history.getNodeId());
        return address != null && !address.toString().equals(history.getEndpoint());
    }
}
