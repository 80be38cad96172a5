package dev.balsa.bench.growth;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Virtual threads that repeat steps. The first failure stops all of them. */
final class Workers implements AutoCloseable {
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicLong completed = new AtomicLong();
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private volatile boolean isClosed;

    /** Runs the step for each number below {@code count}, on this many threads. */
    void share(int threadCount, long count, LongConsumer step) {
        AtomicLong next = new AtomicLong();
        for (int i = 0; i < threadCount; i++) {
            threads.execute(() -> {
                try {
                    for (long number = next.getAndIncrement();
                            number < count && !isClosed;
                            number = next.getAndIncrement()) {
                        step.accept(number);
                        completed.incrementAndGet();
                    }
                } catch (RuntimeException e) {
                    failure.compareAndSet(null, e);
                    isClosed = true;
                }
            });
        }
    }

    /** Runs the step at a fixed rate until closed, and catches up after a delay. */
    void pace(double perSecond, LongConsumer step) {
        long startNanos = System.nanoTime();
        share((int) Math.ceil(perSecond / 4), Long.MAX_VALUE, number -> {
            long dueNanos = startNanos + (long) (number * 1e9 / perSecond);
            while (dueNanos - System.nanoTime() > 0) {
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
            step.accept(number);
        });
    }

    /** Returns the number of completed steps, or throws the first failure. */
    long completed() {
        RuntimeException first = failure.get();
        if (first != null) {
            throw new IllegalStateException("a client has failed", first);
        }
        return completed.get();
    }

    @Override
    public void close() {
        isClosed = true;
        threads.close();
    }
}
