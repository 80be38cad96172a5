package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.StoredObject;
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
        CONTROL,
        /** Checks and repairs of existing objects. */
        SCRUB
    }

    /** May block on the store and on local files, but never on another thread. */
    interface Task<T extends @Nullable Object> {
        T run(ObjectStore store) throws IOException;
    }

    /** A task that reads backups, which may be in another store than the cluster's own. */
    interface SourceTask<T extends @Nullable Object> {
        /** @param source the same object as {@code own} if it is the same store, and otherwise read-only */
        T run(ObjectStore source, ObjectStore own) throws IOException;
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

    /**
     * Like {@link #submit}, for a task that needs a usable store of its own only if it writes there.
     *
     * @param sourceUrl a valid value of {@code object.store.url}; empty for the cluster's own store
     */
    default <T extends @Nullable Object> CompletableFuture<T> read(Pool pool, String sourceUrl, SourceTask<T> task) {
        return submit(pool, store -> task.run(store, store));
    }

    /**
     * Succeeds if every node that is alive finds the object in the store that it sees, and the store is not frozen for
     * a move. Fails with an {@link dev.balsa.log.io.ObjectStoreException}, of the kind NOT_FOUND if this node lacks it.
     */
    default CompletableFuture<Void> requireShared(StoredObject object) {
        return CompletableFuture.completedFuture(null);
    }

    /** Has the scrub check an object that a read has found missing or corrupt. Best effort. */
    default void suspect(String key) {}
}
