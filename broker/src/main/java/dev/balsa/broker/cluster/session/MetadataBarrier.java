package dev.balsa.broker.cluster.session;

import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms that this broker has applied every acknowledged metadata change, like a follower read with ReadIndex (Raft
 * dissertation, section 6.4). All callers share one request to the active controller at a time. Thread-safe.
 */
public final class MetadataBarrier {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataBarrier.class);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Longer than a controller election. */
    private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Round(CompletableFuture<Boolean> result, CompletableFuture<Long> version, long startNanos) {}

    private final MetadataSource metadata;
    private final MonotonicClock clock;

    // Guarded by this.
    private @Nullable CompletableFuture<Boolean> next;

    // Owned by the thread that calls tick.
    private @Nullable Round round;
    private @Nullable Long failingSinceNanos;
    private long failedNanos;

    private volatile boolean isBlocked;

    public MetadataBarrier(MetadataSource metadata, MonotonicClock clock) {
        this.metadata = metadata;
        this.clock = clock;
    }

    /**
     * Completes with true once the local image has every change that was acknowledged before this call, or with false
     * if that cannot be confirmed within a few seconds.
     */
    public synchronized CompletableFuture<Boolean> await() {
        if (next == null) {
            next = new CompletableFuture<>();
        }
        return next;
    }

    /** Whether no caller is waiting. Call it from the thread that calls {@link #tick}. */
    public synchronized boolean isIdle() {
        return round == null && next == null;
    }

    /** Whether callers have been failing for longer than a controller election takes. */
    public boolean isBlocked() {
        return isBlocked;
    }

    /**
     * Call it periodically, from one thread.
     *
     * @param readVersion reads the version of the metadata linearizably
     */
    public void tick(Supplier<CompletableFuture<Long>> readVersion) {
        long nowNanos = clock.nanos();
        if (round != null) {
            CompletableFuture<Long> version = round.version();
            // A late confirmation is safe, but would act on options that have had a long time to change.
            if (version.isCompletedExceptionally() || nowNanos - round.startNanos() >= TIMEOUT_NANOS) {
                finish(round, false, nowNanos);
            } else if (version.isDone() && metadata.image().version() >= version.resultNow()) {
                finish(round, true, nowNanos);
            }
        }
        if (round == null) {
            CompletableFuture<Boolean> waiting = takeNext();
            if (waiting != null) {
                round = new Round(waiting, readVersion.get(), nowNanos);
            } else if (failingSinceNanos != null && nowNanos - failedNanos >= BLOCKED_NANOS) {
                // The callers have lost their leaderships or their reason to wait.
                failingSinceNanos = null;
                isBlocked = false;
            }
        }
    }

    private synchronized @Nullable CompletableFuture<Boolean> takeNext() {
        CompletableFuture<Boolean> waiting = next;
        next = null;
        return waiting;
    }

    private void finish(Round finished, boolean isCurrent, long nowNanos) {
        round = null;
        boolean wasBlocked = isBlocked;
        if (isCurrent) {
            failingSinceNanos = null;
        } else {
            failedNanos = nowNanos;
            if (failingSinceNanos == null) {
                failingSinceNanos = finished.startNanos();
            }
        }
        isBlocked = failingSinceNanos != null && nowNanos - failingSinceNanos >= BLOCKED_NANOS;
        if (isBlocked && !wasBlocked) {
            LOG.warn("Retention and compaction are paused, because the active controller cannot confirm that this "
                    + "broker's topic options are current; check the controllers and the network");
        } else if (wasBlocked && !isBlocked) {
            LOG.info("Retention and compaction have resumed");
        }
        finished.result().complete(isCurrent);
    }
}
