package dev.balsa.broker.testing;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An object store whose tasks take 30 ms of a manual clock, and a timer on that clock. Single-threaded. */
public final class SimulatedObjects implements ObjectStorage {
    public static final long LATENCY_MS = 30;

    public final MemoryObjectStore store = new MemoryObjectStore();
    private final ManualClock clock;
    private final NavigableMap<Long, List<Runnable>> due = new TreeMap<>();

    public SimulatedObjects(ManualClock clock) {
        this.clock = clock;
    }

    @Override
    public String url() {
        return "memory:";
    }

    @Override
    public ObjectKeys keys() {
        return new ObjectKeys("cluster");
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        var result = new CompletableFuture<T>();
        schedule(
                () -> {
                    try {
                        result.complete(task.run(store));
                    } catch (IOException e) {
                        result.completeExceptionally(e);
                    }
                },
                TimeUnit.MILLISECONDS.toNanos(LATENCY_MS));
        return result;
    }

    public void schedule(Runnable task, long delayNanos) {
        due.computeIfAbsent(clock.nanos() + delayNanos, _ -> new ArrayList<>()).add(task);
    }

    /** Advances the clock by the duration of one task, and runs what is due. */
    public void step() {
        clock.advanceMs(LATENCY_MS);
        while (!due.isEmpty() && due.firstKey() <= clock.nanos()) {
            due.pollFirstEntry().getValue().forEach(Runnable::run);
        }
    }
}
