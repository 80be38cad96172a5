package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.producer.BatchOutcome.Result;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The future and callback of one sent record. Cannot be cancelled. */
final class DeliveryFuture implements Future<RecordMetadata> {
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

    /** Returns a failed future for a record that was never appended. Does not invoke its callback. */
    static DeliveryFuture failed(TopicPartition partition, BalsaException failure) {
        BatchOutcome outcome = new BatchOutcome();
        outcome.complete(new Result.Failed(failure));
        return new DeliveryFuture(partition, outcome, 0, 0, -1, -1, null);
    }

    int partition() {
        return partition.partition();
    }

    /** Calls the callback; the batch must not have been split. */
    void notifyCallback(Result result) {
        if (callback == null) {
            return;
        }
        if (result instanceof Result.Written written) {
            callback.onCompletion(metadata(written, index), null);
        } else if (result instanceof Result.Failed failed) {
            callback.onCompletion(null, failed.failure());
        } else {
            throw new IllegalStateException("the batch was split");
        }
    }

    private RecordMetadata metadata(Result.Written written, int recordIndex) {
        return new RecordMetadata(
                partition.topic(),
                partition.partition(),
                written.baseOffset() < 0 ? -1 : written.baseOffset() + recordIndex,
                timestampMs,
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
        long deadlineNanos = System.nanoTime() + unit.toNanos(timeout);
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
