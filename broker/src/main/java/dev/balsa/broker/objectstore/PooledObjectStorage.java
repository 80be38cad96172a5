package dev.balsa.broker.objectstore;

import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** Runs tasks on bounded pools, and fails those whose call of the store makes no progress. */
public final class PooledObjectStorage implements ObjectStorage, AutoCloseable {
    private static final int MAX_QUEUED_TASKS = 1_024;
    private static final int CHECKS_PER_TIMEOUT = 8;

    /** Creates a pool that rejects tasks beyond its queue's capacity. */
    public interface Workers {
        ExecutorService create(String name, int threads, int queueCapacity);
    }

    private final ObjectStore store;
    private final SourceStores sources;
    private final String url;
    private final ObjectKeys keys;
    private final Duration timeout;
    private final LongSupplier nanoTime;
    private final ObjLongConsumer<Runnable> timer;
    private final Map<Pool, StorePool> pools = new EnumMap<>(Pool.class);
    private final StoreCounters counters = new StoreCounters();
    private final AtomicBoolean isWatching = new AtomicBoolean();

    /** @param timer runs an action after a delay in nanoseconds */
    public PooledObjectStorage(
            ObjectStore store,
            SourceStores sources,
            String url,
            ObjectKeys keys,
            Duration timeout,
            Workers workers,
            LongSupplier nanoTime,
            ObjLongConsumer<Runnable> timer) {
        this.store = store;
        this.sources = sources;
        this.url = url;
        this.keys = keys;
        this.timeout = timeout;
        this.nanoTime = nanoTime;
        this.timer = timer;
        for (Pool pool : Pool.values()) {
            int threads = switch (pool) {
                case READ -> 32;
                case UPLOAD -> 2;
                case BACKUP, CONTROL, SCRUB -> 4;
            };
            String name = "balsa-object-" + pool.name().toLowerCase(Locale.ROOT) + "-";
            pools.put(pool, new StorePool(workers.create(name, threads, MAX_QUEUED_TASKS), threads));
        }
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public ObjectKeys keys() {
        return keys;
    }

    @Override
    public ObjectStoreStats stats() {
        return counters.stats();
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        return read(pool, "", (_, own) -> task.run(own));
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> read(Pool pool, String sourceUrl, SourceTask<T> task) {
        var own = new TimedStore(store, counters, nanoTime, timeout);
        boolean isOwn = sourceUrl.isEmpty() || sourceUrl.equals(url);
        CompletableFuture<T> result = Objects.requireNonNull(pools.get(pool))
                .submit(own, _ -> task.run(isOwn ? own : own.alongside(sources.get(sourceUrl)), own));
        watch();
        return result;
    }

    private void watch() {
        if (isWatching.compareAndSet(false, true)) {
            timer.accept(this::checkDeadlines, timeout.toNanos() / CHECKS_PER_TIMEOUT);
        }
    }

    private void checkDeadlines() {
        isWatching.set(false);
        for (StorePool pool : pools.values()) {
            if (pool.hasOverdueCall()) {
                pool.abandonOverdue(ObjectStoreException.timedOut(url, timeout));
            }
            if (!pool.isIdle()) {
                watch();
            }
        }
    }

    /** Fails all tasks, and does not wait for the store. */
    @Override
    public void close() {
        pools.values().forEach(StorePool::close);
        store.close();
        sources.close();
    }
}
