package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The eventual result of a batch, shared by the futures of its records. */
final class BatchOutcome {
    /** The terminal state of a batch. */
    sealed interface Result {
        /**
         * @param baseOffset -1 with acks 0
         * @param logAppendTimeMs the time that replaced the records' timestamps, or -1
         */
        record Written(long baseOffset, long logAppendTimeMs, int leaderEpoch, Acks reached, boolean duplicate)
                implements Result {}

        record Failed(BalsaException failure) implements Result {}

        /** The batch was too large and was split. The second half starts at record {@code secondFrom}. */
        record Split(int secondFrom, BatchOutcome first, BatchOutcome second) implements Result {}
    }

    private @Nullable Result result;
    private @Nullable Thread completer;

    /** Names the thread that will complete this outcome, and therefore must not wait for it. */
    synchronized void completedBy(@Nullable Thread thread) {
        completer = thread;
    }

    synchronized void complete(Result value) {
        if (result == null) {
            result = value;
            notifyAll();
        }
    }

    synchronized @Nullable Result result() {
        return result;
    }

    /** Waits for the result; returns null on timeout. */
    synchronized @Nullable Result await(long timeoutNanos) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeoutNanos;
        while (result == null) {
            long remainingNanos = deadlineNanos - System.nanoTime();
            if (remainingNanos <= 0) {
                return null;
            }
            if (Thread.currentThread().equals(completer)) {
                throw new IllegalStateException("a callback must not wait for a record's future: it would deadlock");
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
        return result;
    }

    /** Waits for the batch and, if it was split, for its parts. */
    void awaitAll() throws InterruptedException {
        Result value = null;
        while (value == null) {
            value = await(TimeUnit.HOURS.toNanos(1));
        }
        if (value instanceof Result.Split split) {
            split.first().awaitAll();
            split.second().awaitAll();
        }
    }
}
