package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs a broker's work on the object store, on threads that do nothing else. Thread-safe and non-blocking. */
public interface ObjectStorage {
    /** Each pool has its own threads and bounded queue, so that one kind of work cannot delay another. */
    enum Pool {
        /** Fetches and offset lookups of tiered records. */
        READ,
        /** Uploads of tiered segments. */
        UPLOAD,
        /** The data of backups and restores. */
        BACKUP,
        /** Manifests, listings and deletions. */
        CONTROL
    }

    /** May block on the store and on local files, but never on another thread. */
    interface Task<T extends @Nullable Object> {
        T run(ObjectStore store) throws IOException;
    }

    /** The store's URL, or an empty string if this broker has none. */
    String url();

    /** The keys of this cluster's objects. */
    ObjectKeys keys();

    default ObjectStoreStats stats() {
        return ObjectStoreStats.NONE;
    }

    /**
     * Runs a task. The future completes on any thread, and fails with the task's exception. It fails with {@link
     * dev.balsa.log.io.ObjectStoreException} also if there is no usable store, the queue is full, or a call of the
     * store times out. After a timeout the task may still be running, but its further calls of the store fail.
     */
    <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task);
}
