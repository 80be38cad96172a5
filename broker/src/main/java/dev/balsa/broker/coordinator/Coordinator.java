package dev.balsa.broker.coordinator;

import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import java.nio.charset.StandardCharsets;

/** This broker's replica of one partition of an internal topic. Thread-safe. */
public abstract class Coordinator {
    /**
     * The leadership that this replica last observed.
     *
     * @param leaderId -1 when unknown
     */
    public record View(int term, int leaderId, boolean leads) {
        public static View of(RaftStatus status) {
            ReplicaId leader = status.leader();
            int leaderId = leader == null ? LeaderAddress.UNKNOWN_ID : leader.brokerId();
            return new View(status.term(), leaderId, status.role() == Role.LEADER);
        }
    }

    /** Notified of each role, term or leader change, on the event loop. */
    @FunctionalInterface
    public interface LeaderListener {
        /** @param leaderId -1 when none is known */
        void onLeaderChange(RaftGroupId group, int term, int leaderId);
    }

    protected final RaftGroup group;
    private final int partition;
    private final LeaderListener leadership;
    private volatile View view = new View(0, LeaderAddress.UNKNOWN_ID, false);

    protected Coordinator(int partition, RaftGroup group, LeaderListener leadership) {
        this.partition = partition;
        this.group = group;
        this.leadership = leadership;
    }

    /**
     * Returns the unsigned 64-bit FNV-1a hash of the UTF-8 key, modulo the partition count. Neither may ever change,
     * because existing keys would map to other partitions.
     */
    public static int partitionOf(String key, int partitions) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : key.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xFF)) * 0x100000001b3L;
        }
        return (int) Long.remainderUnsigned(hash, partitions);
    }

    public final int partition() {
        return partition;
    }

    public final RaftGroupId id() {
        return group.id();
    }

    public final View view() {
        return view;
    }

    /** Whether this replica is part of its Raft group's configuration. */
    public final boolean isMember() {
        return listener().isMember();
    }

    /** Whether this replica leads and executes requests. Event loop only. */
    public final boolean isServing() {
        return listener().isServing();
    }

    /** Receives the events of the Raft group. */
    public abstract StateMachineRuntime<?, ?, ?> listener();

    /** Event loop only. */
    protected void publish(View next) {
        view = next;
        leadership.onLeaderChange(id(), next.term(), next.leaderId());
    }
}
