package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Orders one caller's writes to one partition. After a failure, later writes are rejected until the caller resumes, so
 * that an in-flight batch never overtakes a failed one.
 */
public final class WritePipeline {
    // Written by the event loop, or by the caller if another broker leads. A race only causes extra rejections.
    private volatile boolean failed;
    private final AtomicInteger queued = new AtomicInteger();

    public boolean isFailed() {
        return failed;
    }

    public void fail() {
        failed = true;
    }

    public void resume() {
        failed = false;
    }

    /** The error of a write that follows a failed one and does not resume. */
    public static Failure rejection() {
        return Failure.of(
                ErrorReason.STREAM_PARTITION_FAILED,
                "an earlier batch for this partition failed; resend from that one on, the first with resume = true");
    }

    void enqueued() {
        queued.incrementAndGet();
    }

    void dequeued() {
        queued.decrementAndGet();
    }

    /** Whether the replica still has queued writes of this pipeline. */
    boolean isWaiting() {
        return queued.get() > 0;
    }
}
