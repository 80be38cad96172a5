package dev.balsa.broker.coordinator;

import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.replication.store.RowCursor;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The state of a coordinator at the consistent cut of a backup. It stays in the state database, so it may exceed the
 * heap, and outlives the leadership and the replica. Thread-safe and non-blocking.
 */
public final class CoordinatorCapture implements AutoCloseable {
    private static final int MAX_OBJECT_BYTES = 512 << 10;

    /** Objects end after keys with a certain hash, so that a new row changes only its own object. */
    private static final int MEAN_OBJECT_ROWS = 4_096;

    /** Adds the exported form of a stored row. Called on any thread. */
    @FunctionalInterface
    public interface RowExporter {
        void export(StateRows.Row row, CoordinatorRows.Builder rows) throws IOException;
    }

    private final CompletableFuture<StateStore.View> view;
    private final byte[] table;
    private final RowExporter exporter;

    /** By the digest of their content. Spares a repeated upload the objects that are already stored. */
    private final Map<String, StoredObject> stored = new ConcurrentHashMap<>();

    /** @param table the key prefix of the rows to export */
    public CoordinatorCapture(CompletableFuture<StateStore.View> view, byte[] table, RowExporter exporter) {
        this.view = view;
        this.table = table;
        this.exporter = exporter;
    }

    /**
     * Stores the rows as {@link CoordinatorRows}. May be repeated after an {@link
     * dev.balsa.log.io.ObjectStoreException}; after any other failure the capture is lost.
     *
     * @param reusable objects that are referenced instead of uploaded, if they have the same content
     */
    public CompletableFuture<List<StoredObject>> upload(
            ObjectStorage storage, String keyPrefix, Collection<StoredObject> reusable) {
        return view.thenCompose(rows -> {
            Upload upload =
                    new Upload(storage, keyPrefix, reusable, new RowCursor(rows, StateStore.Family.META, table));
            upload.next();
            return upload.result;
        });
    }

    /** Frees the rows. Idempotent. */
    @Override
    public void close() {
        var _ = view.thenAccept(StateStore.View::close);
    }

    /** Runs one task per object, one at a time. */
    private final class Upload {
        private final ObjectStorage storage;
        private final String keyPrefix;
        private final Collection<StoredObject> reusable;
        private final RowCursor cursor;
        private final List<StoredObject> objects = new ArrayList<>();
        private final CompletableFuture<List<StoredObject>> result = new CompletableFuture<>();

        Upload(ObjectStorage storage, String keyPrefix, Collection<StoredObject> reusable, RowCursor cursor) {
            this.storage = storage;
            this.keyPrefix = keyPrefix;
            this.reusable = reusable;
            this.cursor = cursor;
        }

        void next() {
            var _ = storage.submit(ObjectStorage.Pool.BACKUP, this::storeNext).whenComplete((hasMore, error) -> {
                if (error != null) {
                    result.completeExceptionally(error);
                } else if (hasMore) {
                    next();
                } else {
                    result.complete(List.copyOf(objects));
                }
            });
        }

        private boolean storeNext(ObjectStore store) throws IOException {
            CoordinatorRows.Builder rows = CoordinatorRows.newBuilder();
            int bytes = 0;
            for (StateRows.Row row = cursor.next(); row != null; row = cursor.next()) {
                exporter.export(row, rows);
                bytes += row.key().length + row.value().length;
                if (bytes >= MAX_OBJECT_BYTES || StoredObjects.checksum(row.key()) % MEAN_OBJECT_ROWS == 0) {
                    break;
                }
            }
            if (bytes > 0) {
                byte[] content = rows.build().toByteArray();
                String name = digest(content) + ".rows";
                StoredObject object = stored.get(name);
                if (object == null) {
                    object = reuseOrWrite(store, name, content);
                    stored.put(name, object);
                }
                objects.add(object);
            }
            return cursor.peek() != null;
        }

        private StoredObject reuseOrWrite(ObjectStore store, String name, byte[] content) throws IOException {
            for (StoredObject known : reusable) {
                if (known.getKey().endsWith(name) && store.head(known.getKey()).orElse(-1) == content.length) {
                    return known;
                }
            }
            return StoredObjects.write(store, keyPrefix + name, content);
        }
    }

    private static String digest(byte[] content) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }
}
