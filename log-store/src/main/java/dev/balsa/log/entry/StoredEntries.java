package dev.balsa.log.entry;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one read, in pooled buffers that {@link #close} recycles. They must not be accessed afterwards.
 * Omitting the close is safe but leaves the buffers to the garbage collector. Thread-safe.
 */
public final class StoredEntries implements AutoCloseable {
    public static final StoredEntries NONE = new StoredEntries(List.of(), null);

    private final List<StoredEntry> list;
    private final AtomicReference<@Nullable Runnable> release;

    /** @param release recycles the buffers and runs at most once; null if they are not pooled */
    public StoredEntries(List<StoredEntry> list, @Nullable Runnable release) {
        this.list = List.copyOf(list);
        this.release = new AtomicReference<>(release);
    }

    /** Wraps entries that use no pooled buffers. */
    public static StoredEntries of(List<StoredEntry> list) {
        return new StoredEntries(list, null);
    }

    public List<StoredEntry> list() {
        return list;
    }

    @Override
    public void close() {
        Runnable action = release.getAndSet(null);
        if (action != null) {
            action.run();
        }
    }
}
