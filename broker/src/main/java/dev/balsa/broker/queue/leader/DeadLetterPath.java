package dev.balsa.broker.queue.leader;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.queue.state.RecordOutcome;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.common.net.Backoff;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes a queue's dead-lettering records: it writes their copies, or drops them once the controller has confirmed
 * that the group has no dead-letter topic. A copy belongs to no transaction, so a transaction's record waits for the
 * outcome, and is dropped after an abort. Records have no deadline while a write is in flight. Event loop
 * only.
 */
final class DeadLetterPath {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterPath.class);
    private static final int MAX_IN_FLIGHT = 64;
    private static final long MAX_IN_FLIGHT_BYTES = 2 << 20;
    private static final long MIN_RETRY_MS = 200;
    private static final long MAX_RETRY_MS = 5_000;
    private static final long TRANSACTION_POLL_MS = 500;

    /** The default timeout of a transaction. */
    private static final long LONG_TRANSACTION_MS = 60_000;

    /** The dead letters that one round takes from one batch. They keep it in memory even if the cache evicts it. */
    private record Pinned(BatchCache.Span span, List<CompletableFuture<Void>> writes) {}

    private record AwaitedRecord(long offset, long reportNanos) {}

    private final QueueHost host;
    private final WorkingState working;
    private final QueueClock clock;
    private final Runnable wake;
    /** The batches before the last stable offset, without the aborted ones. */
    private final BatchCache stable;
    /** The later ones, so that an open transaction delays only the records of transactions. */
    private final BatchCache unstable;
    /** The results of attempts, which take effect in the next round. */
    private final ArrayDeque<Runnable> results = new ArrayDeque<>();
    /** The first offsets of failed attempts whose records are still unfinished. */
    private final NavigableSet<Long> failing = new TreeSet<>();

    private @Nullable Pinned pinned;
    /** The first record that waits for a transaction. */
    private @Nullable AwaitedRecord awaited;

    private Optional<String> lastError = Optional.empty();
    private int inFlight;
    private long inFlightBytes;
    private int pauses;
    private long pausedUntilNanos;

    DeadLetterPath(QueueHost host, WorkingState working, QueueClock clock, Runnable wake) {
        this.host = host;
        this.working = working;
        this.clock = clock;
        this.wake = wake;
        this.unstable = new BatchCache(host, clock, Isolation.READ_UNCOMMITTED, wake);
        this.stable = new BatchCache(host, clock, Isolation.READ_COMMITTED, wake);
    }

    /** Must come first in a round, when every dead-lettering status is committed. */
    void run() {
        while (!results.isEmpty()) {
            results.remove().run();
        }
        unstable.beginRound();
        stable.beginRound();
        List<RecordRange> dropped = new ArrayList<>();
        while (isDue()) {
            RecordRange range = Objects.requireNonNull(working.firstDeadLettering());
            if (working.policy().deadLetterTopic().isEmpty()) {
                working.schedule(range, QueueClock.NEVER);
                dropped.add(range);
            } else {
                read(range);
            }
        }
        if (!dropped.isEmpty()) {
            drop(dropped);
        }
        chargePinned();
        unstable.endRound();
        stable.endRound();
    }

    boolean isDue() {
        long attemptNanos = attemptNanos();
        return attemptNanos != QueueClock.NEVER && attemptNanos <= clock.nanos();
    }

    private long attemptNanos() {
        RecordRange first = working.firstDeadLettering();
        return first == null
                        || unstable.hasMissed()
                        || stable.hasMissed()
                        || inFlight >= MAX_IN_FLIGHT
                        || inFlightBytes >= MAX_IN_FLIGHT_BYTES
                ? QueueClock.NEVER
                : Math.max(first.deadlineNanos(), pausedUntilNanos);
    }

    long deadlineNanos() {
        return Math.min(attemptNanos(), Math.min(unstable.deadlineNanos(), stable.deadlineNanos()));
    }

    private void drop(List<RecordRange> ranges) {
        inFlight++;
        host.confirmMetadata(isCurrent -> onResult(() -> {
            for (RecordRange range : ranges) {
                if (!working.policy().deadLetterTopic().isEmpty()) {
                    working.schedule(range, 0);
                } else if (isCurrent) {
                    finish(range, RecordOutcome.DROPPED);
                } else {
                    retry(
                            range,
                            "the active controller cannot confirm that the group has no dead-letter topic; check the controllers");
                }
            }
        }));
    }

    private void read(RecordRange range) {
        long offset = range.firstOffset();
        boolean isStable = offset < host.reads().endOffset(Isolation.READ_COMMITTED);
        BatchCache cache = isStable ? stable : unstable;
        BatchCache.Span span = cache.get(offset, /* needsIndex= */ isStable);
        if (span != null && !isStable && span.skipGap(offset) == offset) {
            if (span.batch().isTransactional()) {
                awaitTransaction(range.clip(offset, span.endOffset));
                return;
            }
            span = cache.get(offset, /* needsIndex= */ true);
        }
        if (span == null) {
            if (cache.hasFailedAt(offset)) {
                retry(
                        range.clip(offset, offset + 1),
                        Objects.requireNonNull(cache.failure()).message());
            }
        } else if (span.skipGap(offset) > offset) {
            finishAbsent(range.clip(offset, span.skipGap(offset)));
        } else {
            write(range.clip(offset, offset + 1), span);
        }
    }

    private void finishAbsent(RecordRange range) {
        long offset = range.firstOffset();
        if (offset >= host.reads().startOffset() && !host.reads().mayBeCompactedAway(offset)) {
            // Nothing has removed them, so their transaction was aborted.
            finish(range, RecordOutcome.DROPPED);
            return;
        }
        LOG.warn(
                "Offsets {} to {} of {} were deleted before group {} could write their dead letters to {}",
                offset,
                range.endOffset() - 1,
                host.partition(),
                working.policy().group(),
                working.policy().deadLetterTopic());
        finish(range, RecordOutcome.LOST);
    }

    private void awaitTransaction(RecordRange range) {
        working.schedule(range, clock.inMs(TRANSACTION_POLL_MS));
        if (awaited == null || range.firstOffset() < awaited.offset()) {
            awaited = new AwaitedRecord(range.firstOffset(), clock.inMs(LONG_TRANSACTION_MS));
        }
    }

    /** Hands one record to the sink, which decodes it on another thread. */
    private void write(RecordRange range, BatchCache.Span span) {
        QueuePolicy policy = working.policy();
        var deadLetter = new DeadLetter(
                policy.deadLetterTopic(),
                policy.group(),
                host.partition(),
                policy.originId(),
                span.index(),
                range.firstOffset(),
                range.deliveryCount(),
                ((RecordRange.DeadLettering) range.phase()).cause());
        CompletableFuture<Void> written = host.shared().deadLetters().write(deadLetter);
        working.schedule(range, QueueClock.NEVER);
        inFlight++;
        charge(deadLetter.sizeBytes(), written);
        if (pinned == null || !pinned.span().equals(span)) {
            chargePinned();
            pinned = new Pinned(span, new ArrayList<>());
        }
        pinned.writes().add(written);
        var _ = written.whenComplete((_, thrown) -> host.group()
                .execute(() -> onResult(() -> {
                    if (thrown == null) {
                        finish(range, RecordOutcome.DEAD_LETTERED);
                    } else {
                        retry(range, messageOf(thrown));
                    }
                })));
    }

    private void chargePinned() {
        if (pinned != null) {
            charge(
                    pinned.span().batch().sizeBytes() + pinned.span().index().heapBytes(),
                    Futures.allDone(pinned.writes()));
            pinned = null;
        }
    }

    /** The budget is freed on any thread, since a stopped replica runs no tasks. */
    private void charge(long bytes, CompletableFuture<Void> until) {
        inFlightBytes += bytes;
        host.shared().memory().addRecords(bytes);
        var _ = until.whenComplete((_, _) -> {
            host.shared().memory().addRecords(-bytes);
            host.group().execute(() -> {
                inFlightBytes -= bytes;
                wake.run();
            });
        });
    }

    private static String messageOf(Throwable thrown) {
        Throwable cause = Futures.cause(thrown);
        return cause instanceof FailureException failed ? failed.failure().message() : cause.toString();
    }

    private void onResult(Runnable result) {
        inFlight--;
        results.add(result);
        wake.run();
    }

    private void finish(RecordRange range, RecordOutcome outcome) {
        working.finish(range, outcome);
        if (awaited != null && awaited.offset() >= range.firstOffset() && awaited.offset() < range.endOffset()) {
            awaited = null;
        }
        failing.subSet(range.firstOffset(), range.endOffset()).clear();
        pauses = failing.isEmpty() ? 0 : pauses;
    }

    private void retry(RecordRange range, String error) {
        host.branches().mark(RareBranch.DEAD_LETTER_RETRIED);
        failing.add(range.firstOffset());
        lastError = Optional.of("the record at offset " + range.firstOffset() + " cannot be dead-lettered: " + error);
        working.schedule(range, clock.inMs(Backoff.exponential(MIN_RETRY_MS, MAX_RETRY_MS, pauses + 1)));
        // The pause bounds the rate of attempts when thousands of dead letters fail.
        if (clock.nanos() >= pausedUntilNanos) {
            pausedUntilNanos = clock.inMs(MIN_RETRY_MS);
            pauses++;
        }
    }

    Optional<String> problem() {
        if (!failing.isEmpty()) {
            return lastError;
        }
        return awaited == null || clock.nanos() < awaited.reportNanos()
                ? Optional.empty()
                : Optional.of("the record at offset " + awaited.offset()
                        + " cannot be dead-lettered before its transaction and all earlier ones have ended; see"
                        + " `balsa transaction list`");
    }

    void freeBatches() {
        unstable.clear();
        stable.clear();
    }

    void close() {
        unstable.close();
        stable.close();
    }
}
