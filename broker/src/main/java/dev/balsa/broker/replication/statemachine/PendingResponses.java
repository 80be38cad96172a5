package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.Failure;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.ReadCallback;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the responses of one leader term until a quorum has confirmed them. Event loop only.
 *
 * <p>The commit of an entry confirms the requests decided in it. All other responses, rejections included, need a
 * ReadIndex round (Raft thesis, section 6.4) that starts after the request arrived. The commit of an earlier entry is
 * not enough: followers may have acknowledged it and then elected another leader.
 */
final class PendingResponses<S> {
    /** A decided request; {@code sender} receives the committed state. */
    record Response<S>(Request<?> request, Consumer<S> sender) {}

    /** @param index the last entry that the decision depends on */
    private record Pending<S>(
            Response<S> response, long index, @Nullable Barrier barrier) {
        /** Whether the request wrote nothing and cannot be the retry of an uncommitted write. */
        boolean isDefinite(long appliedIndex) {
            return barrier != null && index <= appliedIndex;
        }
    }

    /** One ReadIndex round, shared by all requests that arrived before it started. */
    private static final class Barrier {
        long readIndex = Long.MAX_VALUE;
    }

    private final RaftGroup group;
    private final RuntimeErrors errors;
    private final Runnable onConfirmed;
    private final List<Pending<S>> pending = new ArrayList<>();
    private @Nullable Barrier next;
    private @Nullable Barrier inFlight;
    private boolean mustRetry;

    PendingResponses(RaftGroup group, RuntimeErrors errors, Runnable onConfirmed) {
        this.group = group;
        this.errors = errors;
        this.onConfirmed = onConfirmed;
    }

    /** Holds responses until their own entry is applied. */
    void awaitCommit(List<Response<S>> responses, long index) {
        responses.forEach(response -> pending.add(new Pending<>(response, index, null)));
    }

    /** Holds responses until a new ReadIndex round succeeds and the entry at {@code index} is applied. */
    void awaitReadIndex(List<Response<S>> responses, long index) {
        if (next == null) {
            next = new Barrier();
        }
        responses.forEach(response -> pending.add(new Pending<>(response, index, next)));
        if (inFlight == null) {
            startNextBarrier();
        }
    }

    private void startNextBarrier() {
        inFlight = next;
        next = null;
        requestReadIndex();
    }

    private void requestReadIndex() {
        mustRetry = false;
        Barrier barrier = inFlight;
        if (barrier == null) {
            return;
        }
        group.readIndex(new ReadCallback() {
            @Override
            public void onReady(long index) {
                barrier.readIndex = index;
                startNextBarrier();
                onConfirmed.run();
            }

            @Override
            public void onFailed(RejectReason reason) {
                // Usually a role change follows, which fails the requests with a leader hint.
                mustRetry = true;
            }
        });
    }

    boolean isIdle() {
        return pending.isEmpty() && !mustRetry;
    }

    void sendConfirmed(Checkpoint<S> applied) {
        long index = applied.index();
        for (Pending<S> confirmed :
                remove(one -> one.index <= index && (one.barrier == null || one.barrier.readIndex <= index))) {
            confirmed.response.request.release();
            confirmed.response.sender.accept(applied.state());
        }
    }

    void tick(long nowNanos, long appliedIndex) {
        for (Pending<S> expired : remove(one -> one.response.request.isExpired(nowNanos))) {
            expired.response.request.fail(
                    expired.isDefinite(appliedIndex) ? errors.noQuorum() : errors.commitTimeout());
        }
        if (mustRetry) {
            requestReadIndex();
        }
    }

    void failAll(Failure redirect, long appliedIndex) {
        next = null;
        for (Pending<S> one : remove(_ -> true)) {
            one.response.request.fail(one.isDefinite(appliedIndex) ? redirect : errors.leadershipLost());
        }
    }

    /** Removes before responding, because a response callback may submit another request. */
    private List<Pending<S>> remove(Predicate<Pending<S>> condition) {
        List<Pending<S>> removed = new ArrayList<>();
        pending.removeIf(one -> condition.test(one) && removed.add(one));
        return removed;
    }
}
