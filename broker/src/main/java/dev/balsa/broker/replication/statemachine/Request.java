package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Rejections;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A command or read that awaits its response. Only {@link #reply} may be used off the event loop after submission.
 *
 * @param <V> the response
 */
public class Request<V> {
    /** Deadline of a command that a state machine submits to itself. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    private final String owner;
    private final int sizeBytes;
    private final long deadlineNanos;
    private final CompletableFuture<V> reply = new CompletableFuture<>();
    private Runnable onRelease = () -> {};
    private @Nullable Rejections rejections;

    /**
     * @param owner the holder of the request's place in the queue
     * @param sizeBytes heap that the request retains; 0 exempts it from event loop backpressure
     * @param deadlineNanos on the broker's monotonic clock
     */
    protected Request(String owner, int sizeBytes, long deadlineNanos) {
        this.owner = owner;
        this.sizeBytes = sizeBytes;
        this.deadlineNanos = deadlineNanos;
    }

    /** For a request that no share limits. */
    protected Request(int sizeBytes, long deadlineNanos) {
        this(FairShares.ANONYMOUS, sizeBytes, deadlineNanos);
    }

    /** Completes on the event loop; fails with {@link dev.balsa.broker.error.FailureException}. */
    public final CompletableFuture<V> reply() {
        return reply;
    }

    /** Sends an error response, unless the request is already complete. */
    public final void fail(Failure failure) {
        release();
        if (rejections != null && !reply.isDone()) {
            rejections.count(failure);
        }
        reply.completeExceptionally(failure.toException());
    }

    /** Counts this request if a limit rejects it. Call it before the submission. */
    public final void countRejection(Rejections counter) {
        rejections = counter;
    }

    /** The principal to which the request counts, or {@link FairShares#ANONYMOUS}. */
    public final String owner() {
        return owner;
    }

    final int sizeBytes() {
        return sizeBytes;
    }

    /** Whether the deadline has passed at this time of the monotonic clock. */
    public final boolean isExpired(long nowNanos) {
        return deadlineNanos != NO_DEADLINE && nowNanos - deadlineNanos >= 0;
    }

    final void onRelease(Runnable action) {
        onRelease = action;
    }

    /** Stops counting the request against the runtime's limits. Idempotent. */
    final void release() {
        onRelease.run();
        onRelease = () -> {};
    }
}
