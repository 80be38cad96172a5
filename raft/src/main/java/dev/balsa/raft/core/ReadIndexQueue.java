package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pending ReadIndex requests (Raft thesis, section 6.4). A read completes when a majority acknowledges a heartbeat
 * round that started after it arrived. Reads are batched: those that arrive during a round share the next one.
 */
final class ReadIndexQueue {
    /** Limit on pending reads per group. Each uses little memory, and one round trip completes a whole batch. */
    static final int MAX_WAITING = 4096;

    private List<Long> queued = new ArrayList<>();
    private List<Long> inFlight = new ArrayList<>();
    private long inFlightRound;
    private long readIndex;

    /** @return false if the queue is full */
    boolean add(long token) {
        if (queued.size() + inFlight.size() >= MAX_WAITING) {
            return false;
        }
        queued.add(token);
        return true;
    }

    boolean isEmpty() {
        return queued.isEmpty() && inFlight.isEmpty();
    }

    /** Whether reads are queued and no round is in flight. */
    boolean needsRound() {
        return inFlight.isEmpty() && !queued.isEmpty();
    }

    /**
     * Assigns the queued reads to a new round. The leader must have committed in its term; until then its commit index
     * may lag writes that an earlier leader acknowledged (etcd-io/etcd#7331).
     */
    void onRoundStart(long round, long commitIndex) {
        if (!needsRound()) {
            return;
        }
        List<Long> empty = inFlight;
        inFlight = queued;
        queued = empty;
        inFlightRound = round;
        readIndex = commitIndex;
    }

    /** @param round the latest round acknowledged by a majority */
    void onQuorumAck(long round, Effects out) {
        if (inFlight.isEmpty() || round < inFlightRound) {
            return;
        }
        for (int i = 0; i < inFlight.size(); i++) {
            out.addResult(new Effects.Result.ReadReady(inFlight.get(i), readIndex));
        }
        inFlight.clear();
    }

    void failAll(RejectReason reason, @Nullable ReplicaId leader, Effects out) {
        fail(inFlight, reason, leader, out);
        fail(queued, reason, leader, out);
    }

    private static void fail(List<Long> tokens, RejectReason reason, @Nullable ReplicaId leader, Effects out) {
        for (int i = 0; i < tokens.size(); i++) {
            out.addResult(new Effects.Result.ReadFailed(tokens.get(i), reason, leader));
        }
        tokens.clear();
    }
}
