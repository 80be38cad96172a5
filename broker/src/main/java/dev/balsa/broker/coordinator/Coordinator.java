package dev.balsa.broker.coordinator;

import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.GroupListener;
import java.nio.charset.StandardCharsets;

/** This broker's replica of one partition of an internal topic. Thread-safe. */
public interface Coordinator {
    /**
     * The leadership that this replica last observed.
     *
     * @param leaderId -1 when unknown
     */
    record View(int term, int leaderId, boolean leads) {
        public static View of(RaftStatus status) {
            ReplicaId leader = status.leader();
            int leaderId = leader == null ? LeaderAddress.UNKNOWN_ID : leader.brokerId();
            return new View(status.term(), leaderId, status.role() == Role.LEADER);
        }
    }

    /** Notified of each role, term or leader change, on the event loop. */
    @FunctionalInterface
    interface LeaderListener {
        /** @param leaderId -1 when none is known */
        void onLeaderChange(RaftGroupId group, int term, int leaderId);
    }

    /**
     * Returns the unsigned 64-bit FNV-1a hash of the UTF-8 key, modulo the partition count. Neither may ever change,
     * because existing keys would map to other partitions.
     */
    static int partitionOf(String key, int partitions) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : key.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xFF)) * 0x100000001b3L;
        }
        return (int) Long.remainderUnsigned(hash, partitions);
    }

    int partition();

    RaftGroupId id();

    View view();

    /** Whether this replica is part of its Raft group's configuration. */
    boolean isMember();

    /** Whether this replica leads and executes requests. Event loop only. */
    boolean isServing();

    /** Receives the events of the Raft group. */
    GroupListener listener();
}
