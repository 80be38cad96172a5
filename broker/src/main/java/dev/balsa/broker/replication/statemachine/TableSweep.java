package dev.balsa.broker.replication.statemachine;

import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Visits all values of a {@link CachedTable} periodically, for expiry. Reads one page per step on a worker thread, and
 * pauses between passes in proportion to the table's size. Event loop only.
 *
 * @param <Q> a request that a value gives rise to
 */
public final class TableSweep<V, Q> {
    private static final Logger LOG = LoggerFactory.getLogger(TableSweep.class);
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /** Bounds the requests of a page, which may name every part of each value. */
    private static final long MAX_PAGE_BYTES = 1 << 20;

    private static final long MIN_PAUSE_MS = 30_000;
    private static final long PAUSE_MS_PER_VALUE = 50;
    /** A large table keeps its values up to this fraction of the expiry time too long. */
    private static final int LATENESS_DIVISOR = 10;

    private final Executor worker;
    private final Executor eventLoop;
    private final long expiryMs;
    private final Consumer<List<Q>> submit;
    private String after = "";
    private boolean isReading;
    private long dueNanos;

    /** @param submit receives the requests of one page on the event loop; they must check their condition again */
    public TableSweep(Executor worker, Executor eventLoop, long expiryMs, long nowNanos, Consumer<List<Q>> submit) {
        this.worker = worker;
        this.eventLoop = eventLoop;
        this.expiryMs = expiryMs;
        this.submit = submit;
        this.dueNanos = nowNanos + pauseNanos(expiryMs, 0);
    }

    /** The time until the next step; 0 if one is due or running. */
    public long sleepNanos(long nowNanos) {
        return Math.max(0, dueNanos - nowNanos);
    }

    public boolean isDue(long nowNanos) {
        return !isReading && nowNanos - dueNanos >= 0;
    }

    /**
     * Reads the next page.
     *
     * @param requests runs on the worker thread
     */
    public void step(long nowNanos, CachedTable<V> table, Function<V, List<Q>> requests) {
        isReading = true;
        String start = after;
        worker.execute(() -> {
            List<Q> found = new ArrayList<>();
            String last = read(table, start, value -> found.addAll(requests.apply(value)));
            eventLoop.execute(() -> {
                isReading = false;
                after = last;
                dueNanos = nowNanos
                        + (last.isEmpty() ? pauseNanos(expiryMs, table.sizes().count()) : STEP_NANOS);
                submit.accept(found);
            });
        });
    }

    /** Returns the last name of the page, or an empty string if the pass has ended. */
    private String read(CachedTable<V> table, String start, Consumer<V> visitor) {
        try {
            List<String> names = table.namesAfter(start);
            long readBytes = 0;
            for (String name : names) {
                V value = table.get(name);
                if (value != null) {
                    visitor.accept(value);
                    readBytes += table.sizeBytes(value);
                }
                if (readBytes >= MAX_PAGE_BYTES) {
                    return name;
                }
            }
            return names.size() < CachedTable.PAGE_SIZE ? "" : names.getLast();
        } catch (CompletionException e) {
            LOG.debug("Ended an expiry pass, because the replica has stopped or installed a snapshot", e);
        } catch (UncheckedIOException e) {
            LOG.warn("Failed to read the state for expiry; retrying later", e);
        }
        return "";
    }

    /** Returns the time between two passes over this many values. */
    public static long pauseNanos(long expiryMs, long count) {
        long minMs = Math.min(expiryMs, MIN_PAUSE_MS);
        return TimeUnit.MILLISECONDS.toNanos(
                Math.clamp(count * PAUSE_MS_PER_VALUE, minMs, Math.max(minMs, expiryMs / LATENESS_DIVISOR)));
    }
}
