package dev.balsa.broker.fault;

import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** An injected fault and its expiry time. */
public final class Lease {
    private final long id;
    private final Fault fault;
    private final long endNanos;
    private final MonotonicClock clock;
    private final CountDownLatch healed = new CountDownLatch(1);
    private final LongAdder hits = new LongAdder();

    /** @param endNanos the expiry time on {@code clock} */
    Lease(long id, Fault fault, long endNanos, MonotonicClock clock) {
        this.id = id;
        this.fault = fault;
        this.endNanos = endNanos;
        this.clock = clock;
    }

    public long id() {
        return id;
    }

    public Fault fault() {
        return fault;
    }

    long endNanos() {
        return endNanos;
    }

    /** Returns the number of messages, fsyncs and writes that the fault affected. */
    public long hits() {
        return hits.sum();
    }

    void recordHit() {
        hits.increment();
    }

    void heal() {
        healed.countDown();
    }

    /**
     * Waits until the fault heals or the timeout elapses. Uninterruptible, since an interrupt would close the caller's
     * file channel.
     */
    void awaitHealed(long waitNanos) {
        boolean isInterrupted = false;
        long untilNanos = clock.nanos() + waitNanos;
        while (true) {
            try {
                var _ = healed.await(untilNanos - clock.nanos(), TimeUnit.NANOSECONDS);
                break;
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
