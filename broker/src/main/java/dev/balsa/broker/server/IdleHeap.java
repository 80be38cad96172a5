package dev.balsa.broker.server;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Returns unused heap to the system once a broker in the small mode is idle. The serial collector shrinks the heap only
 * in a full collection, and an idle process never causes one.
 */
final class IdleHeap implements Runnable {
    private static final long IDLE_SECONDS = 3;
    private static final long MIN_GROWTH_BYTES = 4 << 20;

    private long collections = -1;
    private long shrunkBytes;

    private IdleHeap() {}

    /** Has no effect unless {@code conf/small.options} asks for it. */
    static void watch() {
        if (Boolean.getBoolean("balsa.shrink.idle.heap")) {
            var _ = Executors.newSingleThreadScheduledExecutor(
                            Thread.ofPlatform().name("balsa-idle-heap").daemon().factory())
                    .scheduleWithFixedDelay(new IdleHeap(), IDLE_SECONDS, IDLE_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Override
    public void run() {
        long before = collections;
        collections = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
        if (collections == before && Runtime.getRuntime().totalMemory() > shrunkBytes + MIN_GROWTH_BYTES) {
            System.gc();
            shrunkBytes = Runtime.getRuntime().totalMemory();
        }
    }
}
