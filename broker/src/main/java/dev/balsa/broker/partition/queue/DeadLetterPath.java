package dev.balsa.broker.partition.queue;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.queuestate.RecordOutcome;
import dev.balsa.broker.partition.queuestate.RecordRange;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes a queue's dead-lettering records: it writes their copies, or drops them once the controller has confirmed
 * that the group has no dead-letter topic. Records have no deadline while a write is in flight. Event loop only.
 */
final class DeadLetterPath {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterPath.class);
    private static final int MAX_IN_FLIGHT = 64;
    private static final long MAX_IN_FLIGHT_BYTES = 1 << 20;
    private static final long MIN_RETRY_MS = 200;
    private static final long MAX_RETRY_MS = 5_000;

    private final QueueHost host;
    private final WorkingState working;
    private final QueueClock clock;
    private final Runnable wake;
    private final BatchCache cache;
    /** The results of attempts, which take effect in the next round. */
    private final ArrayDeque<Runnable> results = new ArrayDeque<>();
    /** The first offsets of failed attempts whose records are still unfinished. */
    private final NavigableSet<Long> failing = new TreeSet<>();

    private String lastError = "";
    private int inFlight;
    private long inFlightBytes;
    private long retryMs = MIN_RETRY_MS;
    private long pausedUntilNanos;

    DeadLetterPath(QueueHost host, WorkingState working, QueueClock clock, Runnable wake) {
        this.host = host;
        this.working = working;
        this.clock = clock;
        this.wake = wake;
        this.cache = new BatchCache(host, clock, Isolation.READ_UNCOMMITTED, wake);
    }

    /** Must come first in a round, when every dead-lettering status is committed. */
    void run() {
        while (!results.isEmpty()) {
            results.remove().run();
        }
        cache.beginRound();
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
        cache.endRound();
    }

    boolean isDue() {
        long attemptNanos = attemptNanos();
        return attemptNanos != QueueClock.NEVER && attemptNanos <= clock.nanos();
    }

    private long attemptNanos() {
        RecordRange first = working.firstDeadLettering();
        return first == null || cache.hasMissed() || inFlight >= MAX_IN_FLIGHT || inFlightBytes >= MAX_IN_FLIGHT_BYTES
                ? QueueClock.NEVER
                : Math.max(first.deadlineNanos(), pausedUntilNanos);
    }

    long deadlineNanos() {
        return Math.min(attemptNanos(), cache.deadlineNanos());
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
        BatchCache.Span span = cache.get(offset, true);
        if (span == null) {
            if (cache.hasFailedAt(offset)) {
                retry(
                        range.clip(offset, offset + 1),
                        Objects.requireNonNull(cache.failure()).message());
            }
        } else if (span.skipGap(offset) > offset) {
            RecordRange lost = range.clip(offset, span.skipGap(offset));
            LOG.warn(
                    "Offsets {} to {} of {} were deleted before group {} could write their dead letters to {}",
                    offset,
                    lost.endOffset() - 1,
                    host.partition(),
                    working.policy().group(),
                    working.policy().deadLetterTopic());
            finish(lost, RecordOutcome.LOST);
        } else {
            // A copy, so that the letter does not keep the whole batch in memory.
            BitSet selected = new BitSet();
            selected.set(span.index().ceiling(offset));
            write(range.clip(offset, offset + 1), span.index().select(selected));
        }
    }

    private void write(RecordRange range, ByteBuffer batch) {
        int sizeBytes = batch.remaining();
        CompletableFuture<Void> written;
        try (RecordReader reader = RecordBatch.of(batch).records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)) {
            QueuePolicy policy = working.policy();
            written = host.shared()
                    .deadLetters()
                    .write(new DeadLetter(
                            policy.deadLetterTopic(),
                            policy.group(),
                            host.partition(),
                            reader.next(),
                            range.deliveryCount(),
                            ((RecordRange.DeadLettering) range.phase()).cause()));
        } catch (InvalidBatchException | RuntimeException e) {
            written = CompletableFuture.failedFuture(e);
        }
        working.schedule(range, QueueClock.NEVER);
        inFlight++;
        inFlightBytes += sizeBytes;
        host.shared().memory().addRecords(sizeBytes);
        var _ = written.whenComplete((_, thrown) -> {
            host.shared().memory().addRecords(-sizeBytes);
            host.group()
                    .execute(() -> onResult(() -> {
                        inFlightBytes -= sizeBytes;
                        if (thrown == null) {
                            finish(range, RecordOutcome.DEAD_LETTERED);
                        } else {
                            retry(range, messageOf(thrown));
                        }
                    }));
        });
    }

    private static String messageOf(Throwable thrown) {
        Throwable cause =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        return cause instanceof FailureException failed ? failed.failure().message() : cause.toString();
    }

    private void onResult(Runnable result) {
        inFlight--;
        results.add(result);
        wake.run();
    }

    private void finish(RecordRange range, RecordOutcome outcome) {
        working.finish(range, outcome);
        failing.subSet(range.firstOffset(), range.endOffset()).clear();
        retryMs = failing.isEmpty() ? MIN_RETRY_MS : retryMs;
    }

    private void retry(RecordRange range, String error) {
        host.branches().mark(RareBranch.DEAD_LETTER_RETRIED);
        failing.add(range.firstOffset());
        lastError = "the record at offset " + range.firstOffset() + " cannot be dead-lettered: " + error;
        working.schedule(range, clock.inMs(retryMs));
        // The pause bounds the rate of attempts when thousands of letters fail.
        if (clock.nanos() >= pausedUntilNanos) {
            pausedUntilNanos = clock.inMs(MIN_RETRY_MS);
            retryMs = Math.min(MAX_RETRY_MS, 2 * retryMs);
        }
    }

    String problem() {
        return failing.isEmpty() ? "" : lastError;
    }

    void freeBatches() {
        cache.clear();
    }

    void close() {
        cache.close();
    }
}
