package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/**
 * Recognizes the events with which one group replicates, commits and stores {@link EntryKind#DATA} entries. They do not
 * wake a sleeping listener; see {@link GroupListener#nanosToTickAfterWrite}. Event loop only.
 */
final class PlainWrites {
    /** The last delivered entry of another kind. */
    private long otherKindIndex;

    private long storedIndex;

    /** Call it for every input, in order. */
    boolean includes(Input input) {
        return switch (input) {
            case Input.Persisted _, Input.LeaderCommit _ -> true;
            case Input.Propose propose -> proposesOnlyData(propose.proposals());
            case Input.Received received ->
                received.message() instanceof RaftMessage.AppendAccepted
                        || (received.message() instanceof RaftMessage.AppendEntries append
                                && lastOfOtherKind(append.entries()) == 0);
            case Input.Stored stored -> {
                // A control entry acts on the segments once it is stored, and a roll only with the next entry.
                boolean isPastOtherKind = storedIndex > otherKindIndex;
                storedIndex = stored.index();
                yield isPastOtherKind;
            }
            default -> false;
        };
    }

    /** Call it for every batch of entries that the listener receives, in order. */
    boolean includesCommitOf(List<Entry> entries) {
        long index = lastOfOtherKind(entries);
        otherKindIndex = Math.max(otherKindIndex, index);
        return index == 0;
    }

    /** Whether the effects start no catch-up, whose retries need ticks. */
    static boolean includesAllOf(Effects effects) {
        return effects.reads().isEmpty()
                && effects.snapshotReads().isEmpty()
                && effects.snapshotWrites().isEmpty();
    }

    private static boolean proposesOnlyData(List<? extends Proposal> proposals) {
        for (int i = 0; i < proposals.size(); i++) {
            if (proposals.get(i).priority() != EntryKind.Priority.DATA) {
                return false;
            }
        }
        return true;
    }

    private static long lastOfOtherKind(List<Entry> entries) {
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (entries.get(i).kind() != EntryKind.DATA) {
                return entries.get(i).index();
            }
        }
        return 0;
    }
}
