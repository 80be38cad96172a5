package dev.balsa.broker.coordinator;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.replication.statemachine.CachedState;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.TransferCallback;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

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
            int leaderId = leader == null ? LeaderAndEpoch.UNKNOWN_ID : leader.brokerId();
            return new View(status.term(), leaderId, status.role() == Role.LEADER);
        }
    }

    /** Notified of each role, term or leader change, on the event loop. */
    @FunctionalInterface
    public interface LeaderListener {
        /** @param leaderId -1 when none is known */
        void onLeaderChange(RaftGroupId group, int term, int leaderId, CampaignReason reason);
    }

    protected final RaftGroup group;
    private final int partition;
    private final CachedState<?, ?> store;
    private final LeaderListener leadership;
    private volatile View view = new View(0, LeaderAndEpoch.UNKNOWN_ID, false);

    protected Coordinator(int partition, RaftGroup group, LeaderListener leadership, CachedState<?, ?> store) {
        this.store = store;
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

    /** Sets the heap for idle values. */
    public final void limitCache(long bytes) {
        store.limitCache(bytes);
    }

    /** The heap of the values that can be evicted once they are saved. */
    public abstract long idleBytes();

    /** The heap of the other state. Call it from one thread, which must not be an event loop. */
    public abstract long activeBytes();

    public final RaftGroupId id() {
        return group.id();
    }

    public final View view() {
        return view;
    }

    /** See {@link RaftGroup#tryRetire}. */
    final boolean tryRetire() {
        return group.tryRetire();
    }

    /** Whether this replica leads and executes requests. Event loop only. */
    public final boolean isServing() {
        return listener().isServing();
    }

    /** Transfers the leadership to the voter on a broker. Fails with {@code NO_LEADER} if it did not take over. */
    public final CompletableFuture<Integer> transferLeadership(int toBroker) {
        CompletableFuture<Integer> term = new CompletableFuture<>();
        group.execute(() -> {
            ReplicaId target = group.status().configuration().voters().stream()
                    .filter(voter -> voter.brokerId() == toBroker)
                    .findFirst()
                    .orElse(null);
            if (target == null) {
                term.completeExceptionally(new FailureException(
                        ErrorReason.UNKNOWN_BROKER, "broker " + toBroker + " has no replica of this coordinator"));
                return;
            }
            group.transfer(target, CampaignReason.OPERATOR, new TransferCallback() {
                @Override
                public void onTransferred(int newTerm) {
                    term.complete(newTerm);
                }

                @Override
                public void onFailed(TransferFailure reason) {
                    term.completeExceptionally(new FailureException(
                            ErrorReason.NO_LEADER, "the transfer failed with " + reason + "; try again"));
                }
            });
        });
        return term;
    }

    /** Receives the events of the Raft group. */
    public abstract StateMachineRuntime<?, ?, ?> listener();

    /** Event loop only. */
    protected void publish(View next) {
        view = next;
        RaftStatus status = group.status();
        leadership.onLeaderChange(
                id(),
                next.term(),
                next.leaderId(),
                status.term() == next.term() ? status.campaignReason() : CampaignReason.UNKNOWN);
    }
}
