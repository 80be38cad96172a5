package dev.balsa.raft.log;

import dev.balsa.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/** The persistent Raft state: the current term and the vote cast in it. */
public record HardState(int term, @Nullable ReplicaId votedFor) {
    public static final HardState INITIAL = new HardState(0, null);
}
