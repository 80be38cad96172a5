package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.producer.BatchOutcome.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The future and callback of one sent record. Cannot be cancelled. */
final class DeliveryFuture implements Future<RecordMetadata> {
    private static final Logger LOG = LoggerFactory.getLogger(DeliveryFuture.class);

    private final TopicPartition partition;
    private final BatchOutcome outcome;
    private final int index;
    private final long timestampMs;
    private final int keyBytes;
    private final int valueBytes;
    private final @Nullable Callback callback;

    /** @param index the record's index in its batch */
    DeliveryFuture(
            TopicPartition partition,
            BatchOutcome outcome,
            int index,
            long timestampMs,
            int keyBytes,
            int valueBytes,
            @Nullable Callback callback) {
        this.partition = partition;
        this.outcome = outcome;
        this.index = index;
        this.timestampMs = timestampMs;
        this.keyBytes = keyBytes;
        this.valueBytes = valueBytes;
        this.callback = callback;
    }

    /** Rebinds the record to one half of a split batch. */
    DeliveryFuture movedTo(BatchOutcome otherOutcome, int otherIndex) {
        return new DeliveryFuture(partition, otherOutcome, otherIndex, timestampMs, keyBytes, valueBytes, callback);
    }

    /** Reports a record that failed before it was appended, and returns its future. */
    static Future<RecordMetadata> rejected(
            RecordMetadata metadata, BalsaException failure, @Nullable Callback callback) {
        if (callback == null) {
            LOG.warn("Failed to send a record to {}: {}", metadata.topic(), failure.getMessage());
        } else {
            call(callback, metadata, failure);
        }
        return CompletableFuture.failedFuture(failure);
    }

    int partition() {
        return partition.partition();
    }

    /** Calls the callback, or returns false if there is none. The batch must not have been split. */
    boolean notifyCallback(Result result) {
        if (callback == null) {
            return false;
        }
        if (result instanceof Result.Written written) {
            call(callback, metadata(written, index), null);
        } else if (result instanceof Result.Failed failed) {
            call(callback, RecordMetadata.ofFailure(partition.topic(), partition.partition()), failed.failure());
        } else {
            throw new IllegalStateException("the batch was split");
        }
        return true;
    }

    private static void call(Callback callback, RecordMetadata metadata, @Nullable BalsaException failure) {
        try {
            callback.onCompletion(metadata, failure);
        } catch (Throwable e) {
            // Even an Error, such as a failed assertion, must not leave the batch's other records incomplete.
            LOG.error("Producer callback for {} threw an exception; the record's outcome is unaffected", metadata, e);
        }
    }

    private RecordMetadata metadata(Result.Written written, int recordIndex) {
        return new RecordMetadata(
                partition.topic(),
                partition.partition(),
                written.baseOffset() < 0 ? -1 : written.baseOffset() + recordIndex,
                written.logAppendTimeMs() >= 0 ? written.logAppendTimeMs() : timestampMs,
                keyBytes,
                valueBytes,
                written.leaderEpoch(),
                written.reached(),
                written.duplicate());
    }

    @Override
    public RecordMetadata get() throws InterruptedException, ExecutionException {
        try {
            return get(Long.MAX_VALUE / 2, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException("an unbounded wait timed out", e);
        }
    }

    @Override
    public RecordMetadata get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        long deadlineNanos = System.nanoTime() + unit.toNanos(Math.max(0, timeout));
        BatchOutcome waitingFor = outcome;
        int recordIndex = index;
        while (true) {
            Result result = waitingFor.await(deadlineNanos - System.nanoTime());
            if (result == null) {
                throw new TimeoutException("the record has not yet been acknowledged by " + partition);
            } else if (result instanceof Result.Written written) {
                return metadata(written, recordIndex);
            } else if (result instanceof Result.Failed failed) {
                throw new ExecutionException(failed.failure());
            } else if (result instanceof Result.Split split) {
                waitingFor = recordIndex < split.secondFrom() ? split.first() : split.second();
                recordIndex = recordIndex < split.secondFrom() ? recordIndex : recordIndex - split.secondFrom();
            }
        }
    }

    @Override
    public boolean isDone() {
        BatchOutcome waitingFor = outcome;
        int recordIndex = index;
        while (waitingFor.result() instanceof Result.Split split) {
            waitingFor = recordIndex < split.secondFrom() ? split.first() : split.second();
            recordIndex = recordIndex < split.secondFrom() ? recordIndex : recordIndex - split.secondFrom();
        }
        return waitingFor.result() != null;
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return false;
    }

    @Override
    public boolean isCancelled() {
        return false;
    }
}
