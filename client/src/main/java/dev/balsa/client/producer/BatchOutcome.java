package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The eventual result of a batch, shared by the futures of its records. */
final class BatchOutcome {
    /** The terminal state of a batch. */
    sealed interface Result {
        /** @param baseOffset -1 with acks 0 */
        record Written(long baseOffset, int leaderEpoch, Acks reached, boolean duplicate) implements Result {}

        record Failed(BalsaException failure) implements Result {}

        /** The batch was too large and was split. The second half starts at record {@code secondFrom}. */
        record Split(int secondFrom, BatchOutcome first, BatchOutcome second) implements Result {}
    }

    private @Nullable Result result;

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
