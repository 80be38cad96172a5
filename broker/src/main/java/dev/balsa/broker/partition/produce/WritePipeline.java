package dev.balsa.broker.partition.produce;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Orders one caller's writes to one partition. After a failure, later writes are rejected until the caller resumes, so
 * that an in-flight batch never overtakes a failed one.
 */
public final class WritePipeline {
    // Written by the event loop, or by the caller if there is no local replica. A race only causes extra rejections.
    private volatile boolean failed;
    private final AtomicInteger queued = new AtomicInteger();

    public boolean isFailed() {
        return failed;
    }

    public void fail() {
        failed = true;
    }

    void resume() {
        failed = false;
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
