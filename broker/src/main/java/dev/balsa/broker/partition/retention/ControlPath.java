package dev.balsa.broker.partition.retention;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.produce.ProducePath;
import dev.balsa.broker.replication.retention.ControlLog;
import dev.balsa.broker.replication.retention.ControlProposal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Proposes control entries and tracks them until commit. Independent of {@link ProducePath}, since control entries need
 * no ordering with producer batches. Event loop only.
 */
public final class ControlPath implements ControlLog {
    /** Receives the outcome of one entry, exactly once. */
    interface Callback {
        void onCommitted();

        void onFailure(Failure failure);
    }

    private static final int MAX_UNCOMMITTED = 100;
    private static final long RETRY_MS = 100;

    private static final Callback NO_CALLBACK = new Callback() {
        @Override
        public void onCommitted() {}

        @Override
        public void onFailure(Failure failure) {}
    };

    private record Appended(long index, int term, Callback callback) {}

    private final RaftGroup group;
    private final PartitionLeadership leadership;

    /** By token. Raft accepts or rejects each proposal within the same event loop iteration. */
    private final Map<Long, Callback> proposing = new HashMap<>();

    private final ArrayDeque<Appended> uncommitted = new ArrayDeque<>();
    private long lastToken;

    public ControlPath(RaftGroup group, PartitionLeadership leadership) {
        this.group = group;
        this.leadership = leadership;
    }

    /** Control proposals use negative tokens; batches use positive ones. */
    public static boolean owns(long token) {
        return token < 0;
    }

    @Override
    public boolean isIdle() {
        return proposing.isEmpty() && uncommitted.isEmpty();
    }

    @Override
    public void append(EntryKind kind, byte[] payload) {
        append(kind, payload, NO_CALLBACK);
    }

    void append(EntryKind kind, byte[] payload, Callback callback) {
        if (!leadership.isLeader()) {
            callback.onFailure(leadership.notLeader());
        } else if (proposing.size() + uncommitted.size() >= MAX_UNCOMMITTED) {
            callback.onFailure(Failure.of(
                            ErrorReason.THROTTLED,
                            "this partition has too many uncommitted control entries; nothing was written, try again shortly")
                    .withRetryAfterMs(RETRY_MS));
        } else {
            lastToken--;
            proposing.put(lastToken, callback);
            group.propose(lastToken, List.of(new ControlProposal(kind, payload)));
        }
    }

    public void onProposed(long token, long index, int term) {
        Callback callback = proposing.remove(token);
        if (callback == null) {
            return;
        }
        if (leadership.isLeaderIn(term)) {
            uncommitted.add(new Appended(index, term, callback));
        } else {
            callback.onFailure(leadership.lost());
        }
    }

    public void onRejected(long token, RejectReason reason) {
        Callback callback = proposing.remove(token);
        if (callback != null) {
            callback.onFailure(
                    switch (reason) {
                        case NOT_LEADER, HALTED -> leadership.notLeader();
                        case OVERLOADED, TRANSFERRING, DISK_FULL -> leadership.notYetReady();
                    });
        }
    }

    public void onCommitted(Entry entry) {
        for (Appended next = uncommitted.peek();
                next != null && next.index() <= entry.index();
                next = uncommitted.peek()) {
            uncommitted.remove();
            if (next.index() == entry.index() && next.term() == entry.term()) {
                next.callback().onCommitted();
            } else {
                next.callback().onFailure(leadership.lost());
            }
        }
    }

    /**
     * Fails the outstanding proposals, since a stopping Raft group no longer reports on them. They may still commit.
     */
    public void onHalt() {
        List<Callback> outstanding = List.copyOf(proposing.values());
        proposing.clear();
        outstanding.forEach(callback -> callback.onFailure(leadership.lost()));
    }

    /** Fails the appended entries, which may still commit. Raft reports separately on outstanding proposals. */
    public void onLeadershipLost() {
        for (Appended lost = uncommitted.poll(); lost != null; lost = uncommitted.poll()) {
            lost.callback().onFailure(leadership.lost());
        }
    }
}
