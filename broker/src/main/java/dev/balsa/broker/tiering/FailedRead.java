package dev.balsa.broker.tiering;

import dev.balsa.broker.error.Failure;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers a remote read that has failed, until its offset has been read or deleted. It repeats the read now and then,
 * since no client may ever ask this replica again. Thread-safe.
 */
final class FailedRead {
    /** @param retry repeats the read, on any thread */
    private record Attempt(
            long offset, Failure failure, Supplier<CompletableFuture<?>> retry, int failures, long checkedNanos) {}

    private final MonotonicClock clock;
    private final int minFailures;
    private final long recheckNanos;
    private final AtomicReference<@Nullable Attempt> last = new AtomicReference<>();

    /** @param minFailures how many failures it takes to report the read */
    FailedRead(MonotonicClock clock, int minFailures, Duration recheck) {
        this.clock = clock;
        this.minFailures = minFailures;
        this.recheckNanos = recheck.toNanos();
    }

    /** Returns whether this is the failure with which the report begins. */
    boolean onFailure(long offset, Failure failure, Supplier<CompletableFuture<?>> retry) {
        Attempt before = last.getAndUpdate(known -> new Attempt(
                offset,
                failure,
                retry,
                Math.min(minFailures, known == null ? 1 : known.failures() + 1),
                clock.nanos()));
        return (before == null ? 0 : before.failures()) == minFailures - 1;
    }

    void onRead(long offset, long nextOffset) {
        Attempt known = last.get();
        if (known != null && known.offset() >= offset && known.offset() < nextOffset) {
            last.set(null);
        }
    }

    /** Returns the error, once the read has failed often enough. */
    Optional<Failure> failure(long logStartOffset) {
        Attempt known = last.get();
        if (known == null || known.offset() < logStartOffset) {
            last.compareAndSet(known, null);
            return Optional.empty();
        }
        var checked = new Attempt(known.offset(), known.failure(), known.retry(), known.failures(), clock.nanos());
        if (checked.checkedNanos() - known.checkedNanos() >= recheckNanos && last.compareAndSet(known, checked)) {
            var failed = new Attempt(known.offset(), known.failure(), known.retry(), minFailures, clock.nanos());
            var _ = known.retry()
                    .get()
                    .whenComplete((_, error) -> last.compareAndSet(checked, error == null ? null : failed));
        }
        return known.failures() < minFailures ? Optional.empty() : Optional.of(known.failure());
    }
}
