package dev.balsa.broker.cluster.recovery;

import dev.balsa.raft.GroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.LogTail;
import dev.balsa.raft.log.EntryId;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one replica on a reachable broker.
 *
 * @param leader null if the replica has not heard from a leader within its election timeout
 * @param serving the replica leads and has committed an entry of its term
 * @param voters in its latest configuration; empty if it has not heard from its group yet
 * @param endOffset the offset after its last record, committed or not
 */
public record Survivor(
        GroupId group,
        ReplicaId id,
        int term,
        @Nullable ReplicaId leader,
        boolean serving,
        boolean halted,
        List<ReplicaId> voters,
        LogTail tail,
        long endOffset) {
    /** The order of Raft's election restriction (paper, section 5.4.1). */
    static final Comparator<Survivor> BY_LOG = Comparator.comparing(
            survivor -> survivor.tail().last(),
            Comparator.comparingInt(EntryId::term).thenComparingLong(EntryId::index));

    public Survivor {
        voters = List.copyOf(voters);
    }

    boolean leads() {
        return id.equals(leader);
    }

    boolean isVoter() {
        return voters.contains(id);
    }

    boolean isBlank() {
        return voters.isEmpty();
    }
}
