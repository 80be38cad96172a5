package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.IndexedBatch;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.StoredEntries;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads batches for one queue, and keeps them while their records are delivered one by one. A lookup that misses starts
 * a read or a decompression, of which one runs at a time. Event loop only.
 */
final class BatchCache {
    private static final int READ_AHEAD_BYTES = 512 << 10;
    private static final int REREAD_BYTES = 64 << 10;
    private static final int MAX_BYTES = 32 << 20;
    private static final int MAX_INLINE_BYTES = 1 << 20;
    private static final int SPAN_BYTES = 200;
    private static final int MAX_READS_PER_ROUND = 8;
    private static final long RETRY_MS = 100;
    private static final int LASTING_FAILURES = 5;
    /** For how long a failure is reported if no consumer causes another attempt. */
    private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long SWEEP_MS = 1_000;
    private static final int MAX_IDLE_SWEEPS = 10;

    /** The offsets of one batch, or offsets without records. */
    static final class Span {
        final long firstOffset;
        final long endOffset;
        private final @Nullable RecordBatch batch;
        private @Nullable IndexedBatch index;

        private Span(long firstOffset, long endOffset, @Nullable RecordBatch batch) {
            this.firstOffset = firstOffset;
            this.endOffset = endOffset;
            this.batch = batch;
        }

        RecordBatch batch() {
            return Objects.requireNonNull(batch);
        }

        IndexedBatch index() {
            return Objects.requireNonNull(index);
        }

        private boolean isDense() {
            return batch != null && batch.recordCount() == endOffset - firstOffset;
        }

        /** Returns the first offset from this one on that has a record, or the end. */
        long skipGap(long offset) {
            if (batch == null) {
                return endOffset;
            }
            return isDense() ? offset : index().offset(index().ceiling(offset));
        }

        /** Returns the end of the consecutive records from this offset on, up to a limit. */
        long skipRecords(long offset, long limitOffset) {
            long limit = Math.min(endOffset, limitOffset);
            long end = isDense() ? limit : offset;
            while (end < limit && skipGap(end) == end) {
                end++;
            }
            return end;
        }

        private long batchBytes() {
            return SPAN_BYTES + (batch == null ? 0L : batch.sizeBytes());
        }
    }

    private final QueueHost host;
    private final QueueClock clock;
    private final QueueMemory memory;
    private final Isolation isolation;
    private final Runnable wake;
    private final NavigableMap<Long, Span> spans = new TreeMap<>();
    private long sizeBytes;
    private long largeBytes;
    private long readEndOffset;
    /** The size of the last read if it found no memory, so that it is not repeated in vain; otherwise 0. */
    private long rejectedBytes;

    private int readsInRound;
    private boolean isBusy;
    private boolean isClosed;
    private boolean hasMissed;
    private @Nullable Failure failure;
    private long failedOffset;
    private int failures;
    private boolean hasDecodingFailed;
    private boolean hasNewProblem;
    private long retryNanos;
    private long sweepNanos;
    private int idleSweeps;

    /** @param wake asks for another round */
    BatchCache(QueueHost host, QueueClock clock, Isolation isolation, Runnable wake) {
        this.host = host;
        this.clock = clock;
        this.memory = host.shared().memory();
        this.isolation = isolation;
        this.wake = wake;
    }

    void beginRound() {
        readsInRound = 0;
        hasMissed = false;
    }

    /** Frees the batches of an idle queue, and lets queues take turns when memory is short. */
    void endRound() {
        if (!spans.isEmpty() && clock.nanos() >= sweepNanos) {
            sweepNanos = clock.inMs(SWEEP_MS);
            boolean isShort = memory.records.isExhausted() || (largeBytes > 0 && memory.largeRecords.isExhausted());
            if (++idleSweeps > MAX_IDLE_SWEEPS || (isShort && !isBusy)) {
                clear();
            }
        }
    }

    long deadlineNanos() {
        return Math.min(
                spans.isEmpty() ? QueueClock.NEVER : sweepNanos, hasMissed && !isBusy ? retryNanos : QueueClock.NEVER);
    }

    /** Whether a lookup in this round has to be repeated. */
    boolean hasMissed() {
        return hasMissed;
    }

    /** The error of the last read, until the next attempt. */
    @Nullable
    Failure failure() {
        return hasMissed && !isBusy ? failure : null;
    }

    boolean hasFailedAt(long offset) {
        return failure() != null && failedOffset == offset;
    }

    /** Returns true once for each further failure of a read that keeps failing. */
    boolean takeNewProblem() {
        boolean isNew = hasNewProblem;
        hasNewProblem = false;
        return isNew;
    }

    Optional<String> problem() {
        return failure != null
                        && failures >= LASTING_FAILURES
                        && clock.nanos() - retryNanos < REPORT_NANOS
                        && failedOffset >= host.reads().startOffset()
                ? Optional.of("offset " + failedOffset + " cannot be read: " + failure.message())
                : Optional.empty();
    }

    /** Returns the span with an offset below the end of the log, or null if it is not ready. */
    @Nullable
    Span get(long offset, boolean needsIndex) {
        long startOffset = host.reads().startOffset();
        if (offset < startOffset) {
            return new Span(offset, startOffset, null);
        }
        idleSweeps = 0;
        Span span = find(offset);
        if (span == null && mayStart()) {
            read(offset);
            span = find(offset);
        }
        if (span != null && span.batch != null && span.index == null && (needsIndex || !span.isDense())) {
            index(span, offset);
            span = span.index == null ? null : span;
        }
        hasMissed |= span == null;
        return span;
    }

    /** Returns the end of the gap at this offset as far as the cache knows it, or else the offset. Starts no read. */
    long knownGapEnd(long offset) {
        Span span = find(offset);
        return span != null && span.batch == null ? span.endOffset : offset;
    }

    private @Nullable Span find(long offset) {
        Map.Entry<Long, Span> floor = spans.floorEntry(offset);
        return floor != null && floor.getValue().endOffset > offset ? floor.getValue() : null;
    }

    private boolean mayStart() {
        return !isBusy && clock.nanos() >= retryNanos;
    }

    private void read(long offset) {
        if (++readsInRound > MAX_READS_PER_ROUND) {
            wake.run();
            return;
        }
        evict(offset, 0);
        if (!makeRoom(offset, rejectedBytes)) {
            return;
        }
        int maxBytes = offset >= readEndOffset ? READ_AHEAD_BYTES : REREAD_BYTES;
        setBusy(true);
        host.reads().read(new ReadRequest(offset, maxBytes, true, 0, isolation, outcome -> {
            setBusy(false);
            switch (outcome) {
                case ReadOutcome.Found found -> onRead(offset, found);
                case ReadOutcome.Failed(Failure cause) -> fail(offset, cause);
            }
            wake.run();
        }));
    }

    private void setBusy(boolean busy) {
        isBusy = busy;
        memory.addRecords(busy ? READ_AHEAD_BYTES : -READ_AHEAD_BYTES);
    }

    /** Evicts the batches after an offset and then those before it. */
    private void evict(long offset, int keptSpans) {
        // A queue keeps no more than it leaves to the others.
        while (spans.size() > keptSpans && sizeBytes > Math.min(MAX_BYTES, memory.records.freeBytes())) {
            remove((spans.lastKey() > offset ? spans.lastEntry() : spans.firstEntry()).getValue());
        }
    }

    /** Returns whether the budget admits a read of this size, and fails the read if not. */
    private boolean makeRoom(long offset, long bytes) {
        QueueMemory.Budget budget = memory.forRecords(bytes);
        if (budget.isExhausted()) {
            clear();
        }
        rejectedBytes = 0;
        if (budget.isExhausted()) {
            rejectedBytes = bytes;
            fail(offset, QueueMemory.exhausted());
            return false;
        }
        return true;
    }

    private void onRead(long offset, ReadOutcome.Found found) {
        try (StoredEntries _ = found.memory()) {
            if (isClosed) {
                return;
            }
            CompletableFuture<?> download = found.download();
            if (download != null) {
                isBusy = true;
                var _ = download.whenComplete((_, _) -> host.group().execute(() -> {
                    isBusy = false;
                    wake.run();
                }));
                return;
            }
            if (found.sizeBytes() > READ_AHEAD_BYTES && !makeRoom(offset, found.sizeBytes())) {
                return;
            }
            long position = offset;
            for (ByteBuffer bytes : found.batches()) {
                RecordBatch batch = RecordBatch.of(ByteBuffer.allocate(bytes.remaining())
                        .put(bytes.duplicate())
                        .flip());
                add(new Span(position, batch.baseOffset(), null));
                add(new Span(batch.baseOffset(), batch.nextOffset(), batch));
                position = batch.nextOffset();
            }
            add(new Span(position, found.nextOffset(), null));
            readEndOffset = Math.max(readEndOffset, found.nextOffset());
            retryNanos = found.nextOffset() > offset ? 0 : clock.inMs(RETRY_MS);
            sweepNanos = clock.inMs(SWEEP_MS);
            if (!hasDecodingFailed || offset != failedOffset) {
                succeed();
            }
        } catch (InvalidBatchException e) {
            fail(offset, undecodable(e));
        }
    }

    private void index(Span span, long offset) {
        if (!span.batch().isCompressed() && span.batch().sizeBytes() <= MAX_INLINE_BYTES) {
            try {
                install(span, new IndexedBatch(span.batch(), new Decompressor()));
            } catch (InvalidBatchException | RuntimeException e) {
                failDecoding(offset, e);
            }
        } else if (mayStart()) {
            evict(offset, 1);
            List<Span> next = spans.tailMap(span.firstOffset).values().stream()
                    .limit(256)
                    .filter(other -> other.batch != null && other.index == null)
                    .toList();
            BatchDecoder decoder = new BatchDecoder(memory, sizeBytes);
            isBusy = true;
            try {
                host.decoders().execute(() -> {
                    Runnable result = decode(decoder, next, offset);
                    host.group().execute(() -> {
                        isBusy = false;
                        result.run();
                        decoder.release();
                        wake.run();
                    });
                });
            } catch (RejectedExecutionException e) {
                isBusy = false;
                retryNanos = clock.inMs(RETRY_MS);
            }
        }
    }

    /** Indexes the first few spans on any thread, and returns the step that stores the result on the event loop. */
    private Runnable decode(BatchDecoder decoder, List<Span> next, long offset) {
        List<IndexedBatch> indexes = new ArrayList<>();
        try {
            for (long bytes = 0;
                    bytes < READ_AHEAD_BYTES && indexes.size() < next.size();
                    bytes += indexes.getLast().heapBytes()) {
                indexes.add(decoder.decode(next.get(indexes.size()).batch()));
            }
        } catch (InvalidBatchException | FailureException | RuntimeException e) {
            // A later batch fails again when it is needed.
            if (indexes.isEmpty()) {
                return () -> failDecoding(offset, e);
            }
        }
        return () -> {
            succeed();
            for (int i = 0; i < indexes.size(); i++) {
                install(next.get(i), indexes.get(i));
            }
        };
    }

    private void install(Span span, IndexedBatch index) {
        if (span.index == null && span.equals(spans.get(span.firstOffset))) {
            span.index = index;
            charge(index.heapBytes());
        }
    }

    private void failDecoding(long offset, Exception cause) {
        hasDecodingFailed = true;
        if (cause instanceof FailureException rejected) {
            // Queues that kept their compressed batches would wait for each other.
            clear();
            fail(offset, rejected.failure());
        } else {
            failures = LASTING_FAILURES;
            fail(offset, undecodable(cause));
        }
    }

    private Failure undecodable(Exception cause) {
        return Failure.of(
                ErrorReason.INTERNAL,
                "a batch of " + host.partition() + " cannot be decoded (" + cause.getMessage()
                        + "); skip it with `balsa queue reset`; if it awaits a dead letter, unset the dead-letter topic first");
    }

    private void succeed() {
        failure = null;
        failures = 0;
        hasDecodingFailed = false;
        sweepNanos = clock.inMs(SWEEP_MS);
    }

    private void fail(long offset, Failure cause) {
        if (offset >= host.reads().startOffset()) {
            failure = cause;
            failedOffset = offset;
            failures = Math.min(failures + 1, 2 * LASTING_FAILURES);
            hasNewProblem = failures >= LASTING_FAILURES;
            retryNanos = clock.inMs(RETRY_MS * failures);
        }
    }

    private void add(Span span) {
        Span known = spans.get(span.firstOffset);
        if (span.endOffset > (known == null ? span.firstOffset : known.endOffset)) {
            if (known != null) {
                remove(known);
            }
            spans.put(span.firstOffset, span);
            charge(span.batchBytes());
        }
    }

    /** Frees the batches between two offsets whose records are all finished. */
    void onFinished(long firstOffset, long endOffset, QueueState state) {
        for (Map.Entry<Long, Span> entry = spans.lowerEntry(endOffset);
                entry != null && entry.getValue().endOffset > firstOffset;
                entry = spans.lowerEntry(entry.getKey())) {
            RecordRange unfinished = state.ceiling(entry.getKey());
            if (entry.getValue().endOffset <= (unfinished == null ? state.nextOffset() : unfinished.firstOffset())) {
                remove(entry.getValue());
            }
        }
        if (failedOffset >= firstOffset && failedOffset < endOffset) {
            failure = null;
        }
    }

    private void remove(Span span) {
        spans.remove(span.firstOffset);
        charge(-span.batchBytes());
        if (span.index != null) {
            charge(-span.index.heapBytes());
        }
    }

    private void charge(long bytes) {
        sizeBytes += bytes;
        largeBytes += Math.abs(bytes) > QueueMemory.MAX_REGULAR_BYTES ? bytes : 0;
        memory.addRecords(bytes);
    }

    void clear() {
        List.copyOf(spans.values()).forEach(this::remove);
    }

    void close() {
        isClosed = true;
        clear();
    }
}
