package dev.balsa.raft.core;

import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind.Priority;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Admission control for data entries on full or congested disks. Dropping an entry is safe because it is equivalent to
 * message loss. Control entries are always admitted, since elections and log start changes are needed to free disk
 * space. A control entry cannot commit before the data entries that precede it, so a full disk stores those on its
 * reserve. Progress entries count as data, except on a disk that {@linkplain DiskState#hasProgressReserve has space
 * for them}.
 */
final class DiskAdmission {
    private DiskAdmission() {}

    /** Returns the prefix of a request that a disk accepts. It has the entries before position {@code from}. */
    static List<Entry> admitted(DiskState disk, List<Entry> entries, int from, Effects out) {
        return switch (disk.capacity()) {
            case AVAILABLE -> entries;
            case RESERVE -> withoutTrailingData(disk, entries, from);
            case CONGESTED, FULL -> withoutData(disk, entries, from, out);
        };
    }

    /** Returns the next entries to send to a peer, which must be in memory. */
    static List<Entry> nextFor(PeerProgress peer, GroupState state, Effects out) {
        // A peer behind the commit index keeps its reserve: the others have formed a majority without it.
        if (peer.disk().capacity() == DiskState.Capacity.RESERVE && peer.matchIndex() >= state.commitIndex()) {
            // In one request, so that the peer sees the control entry and uses its reserve for nothing else.
            int dataBytes = Math.max(
                    state.settings.maxUncommittedBytes(),
                    state.log.get(peer.nextIndex()).sizeBytes());
            return withoutTrailingData(
                    peer.disk(), state.log.slice(peer.nextIndex(), dataBytes + LeaderLog.CONTROL_RESERVE_BYTES), 0);
        }
        List<Entry> entries = state.log.slice(peer.nextIndex(), state.settings.maxAppendBytes());
        return peer.disk().acceptsData() ? entries : withoutData(peer.disk(), entries, 0, out);
    }

    private static List<Entry> withoutTrailingData(DiskState disk, List<Entry> entries, int from) {
        int end = entries.size();
        while (end > from && !disk.accepts(entries.get(end - 1).kind().priority())) {
            end--;
        }
        return entries.subList(0, end);
    }

    /** Returns the prefix that ends before the first data entry at or after position {@code from}. */
    private static List<Entry> withoutData(DiskState disk, List<Entry> entries, int from, Effects out) {
        for (int i = from; i < entries.size(); i++) {
            if (!disk.accepts(entries.get(i).kind().priority())) {
                out.mark("data-entries-dropped");
                return entries.subList(0, i);
            }
        }
        return entries;
    }

    /**
     * Returns the reason to reject the proposals, or null to accept them. Data that no majority can store would never
     * commit.
     */
    static @Nullable RejectReason rejectReason(GroupState state, PeerSet peers, List<? extends Proposal> proposals) {
        if (canCommit(Priority.DATA, state, peers)) {
            return null;
        }
        for (Proposal proposal : proposals) {
            if (!canCommit(proposal.priority(), state, peers)) {
                return state.disk().capacity() == DiskState.Capacity.CONGESTED
                        ? RejectReason.OVERLOADED
                        : RejectReason.DISK_FULL;
            }
        }
        return null;
    }

    private static boolean canCommit(Priority priority, GroupState state, PeerSet peers) {
        return state.disk().accepts(priority) && !isMajorityFull(priority, state, peers);
    }

    private static boolean isMajorityFull(Priority priority, GroupState state, PeerSet peers) {
        Configuration configuration = state.configuration();
        int full = 0;
        for (int i = 0; i < configuration.voters().size(); i++) {
            PeerProgress peer = peers.find(configuration.voters().get(i));
            DiskState disk = peer == null ? state.disk() : peer.disk();
            full += disk.isFull() && !disk.accepts(priority) ? 1 : 0;
        }
        return 2 * full >= configuration.voters().size() && full > 0;
    }
}
