package dev.balsa.broker.cluster.session;

import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms that this broker has applied every acknowledged metadata change, like a follower read with ReadIndex (Raft
 * dissertation, section 6.4). One request to the active controller is in flight at a time. Callers share the next one,
 * because the response to an earlier request may lack a change that preceded their call. Thread-safe and non-blocking.
 */
public final class MetadataBarrier {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataBarrier.class);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Limits the rate of requests while there is no controller, since callers retry at once. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Longer than a controller election. */
    private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Round(CompletableFuture<Boolean> result, CompletableFuture<Long> version, long startNanos) {}

    private final MetadataSource metadata;
    private final MonotonicClock clock;
    private final ObjLongConsumer<Runnable> timer;
    private final CompletableFuture<Supplier<CompletableFuture<Long>>> controller = new CompletableFuture<>();

    // Guarded by this.
    private @Nullable CompletableFuture<Boolean> next;
    private boolean isRunning;
    private @Nullable Long failingSinceNanos;
    private long failedNanos;

    /** @param timer runs tasks on one thread, each after a delay in nanoseconds; it also completes the results */
    public MetadataBarrier(MetadataSource metadata, MonotonicClock clock, ObjLongConsumer<Runnable> timer) {
        this.metadata = metadata;
        this.clock = clock;
        this.timer = timer;
    }

    /**
     * Supplies the connection to the controller, which is opened after the replicas have started. Earlier callers wait.
     *
     * @param readVersion reads the version of the metadata linearizably
     */
    public void connect(Supplier<CompletableFuture<Long>> readVersion) {
        controller.complete(readVersion);
    }

    /**
     * Completes with true once the local image has every change that was acknowledged before this call, or with false
     * if that cannot be confirmed within a few seconds.
     */
    public synchronized CompletableFuture<Boolean> await() {
        if (next == null) {
            next = new CompletableFuture<>();
        }
        CompletableFuture<Boolean> result = next.copy();
        if (!isRunning) {
            isRunning = true;
            if (clock.nanos() - failedNanos >= BLOCKED_NANOS) {
                failingSinceNanos = null;
            }
            timer.accept(this::startRound, 0);
        }
        return result;
    }

    /** Whether callers have been failing for longer than a controller election takes, and have not given up since. */
    public synchronized boolean isBlocked() {
        return failingSinceNanos != null
                && failedNanos - failingSinceNanos >= BLOCKED_NANOS
                && (isRunning || clock.nanos() - failedNanos < BLOCKED_NANOS);
    }

    private void startRound() {
        CompletableFuture<Boolean> waiting = takeNext();
        if (waiting != null) {
            long startNanos = clock.nanos();
            var round = new Round(waiting, controller.thenCompose(Supplier::get), startNanos);
            var _ = round.version().whenComplete((_, _) -> timer.accept(() -> check(round), 0));
            poll(round);
        }
    }

    private synchronized @Nullable CompletableFuture<Boolean> takeNext() {
        CompletableFuture<Boolean> waiting = next;
        next = null;
        isRunning = waiting != null;
        return waiting;
    }

    private void poll(Round round) {
        check(round);
        if (!round.result().isDone()) {
            timer.accept(() -> poll(round), POLL_NANOS);
        }
    }

    private void check(Round round) {
        if (round.result().isDone()) {
            return;
        }
        CompletableFuture<Long> version = round.version();
        Future.State state = version.state();
        // A late confirmation is safe, but would act on options that have had a long time to change.
        if (state == Future.State.FAILED || clock.nanos() - round.startNanos() >= TIMEOUT_NANOS) {
            finish(round, false);
        } else if (state == Future.State.SUCCESS && metadata.image().version() >= version.resultNow()) {
            finish(round, true);
        }
    }

    private void finish(Round round, boolean isCurrent) {
        recordOutcome(round, isCurrent);
        round.result().complete(isCurrent);
        timer.accept(this::startRound, isCurrent ? 0 : RETRY_NANOS);
    }

    private synchronized void recordOutcome(Round round, boolean isCurrent) {
        boolean wasBlocked = isBlocked();
        if (isCurrent) {
            failingSinceNanos = null;
        } else {
            failedNanos = clock.nanos();
            if (failingSinceNanos == null) {
                failingSinceNanos = round.startNanos();
            }
        }
        if (isBlocked() && !wasBlocked) {
            LOG.warn("Retention and compaction are paused, because the active controller cannot confirm that this "
                    + "broker's topic options are current; check the controllers and the network");
        } else if (wasBlocked && !isBlocked()) {
            LOG.info("Retention and compaction have resumed");
        }
    }
}
