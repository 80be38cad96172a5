package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.broker.objectstore.SharedObjectStorage;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreRegistrarTest {
    private MemoryObjectStore store = new MemoryObjectStore();
    private MetadataImage image = MetadataImage.EMPTY;
    private long nanos;
    private Runnable beforeCommit = () -> {};

    private final SharedObjectStorage storage = new SharedObjectStorage(
            new InlineStorage(),
            1,
            () -> new SharedObjectStorage.Expected(image.backups().storeId(), List.of(1)),
            () -> false,
            () -> nanos,
            (_, _) -> {});
    private final StoreRegistrar registrar = new StoreRegistrar(storage, () -> nanos, UUID::randomUUID);

    @Test
    void marksTheStoreOnceItIsUp() {
        store.setDown(true);
        assertEquals("", settle());
        store.setDown(false);
        assertNotEquals("", settle());
        assertEquals(Optional.empty(), storage.stats().outage());
    }

    @Test
    void adoptsAnotherStoreWhileItKeepsNothing() {
        String id = settle();
        store = new MemoryObjectStore();
        assertNotEquals(id, settle());
        assertEquals(Optional.empty(), storage.stats().outage());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void acceptsOnlyACopyOnceItKeepsSomething(boolean isBackup) throws IOException {
        String id = settle();
        Map<String, byte[]> original = store.contents("");
        beforeCommit = () -> apply(
                isBackup
                        ? MetadataRecords.backupsChanged(
                                image.backups().withBackup(BackupManifest.getDefaultInstance()))
                        : MetadataRecords.tieredTopicChanged(UUID.randomUUID(), false));
        store = new MemoryObjectStore();
        assertEquals(id, settle());
        assertTrue(storage.stats().outage().orElseThrow().message().contains("is not this cluster's object store"));

        for (var object : original.entrySet()) {
            store.put(object.getKey(), object.getValue());
        }
        assertEquals(id, settle());
        assertEquals(Optional.empty(), storage.stats().outage());
    }

    /** Returns the committed id of the store. */
    private String settle() {
        for (int i = 0; i < 3; i++) {
            nanos += TimeUnit.MINUTES.toNanos(1);
            registrar.tick(new InlineController(), image);
            storage.tick();
        }
        return image.backups().storeId();
    }

    private void apply(MetadataRecord record) {
        image = new ImageBuilder(image).applyAll(List.of(record)).image();
    }

    private final class InlineStorage implements ObjectStorage {
        @Override
        public String url() {
            return "memory:";
        }

        @Override
        public ObjectKeys keys() {
            return new ObjectKeys("c");
        }

        @Override
        public <T> CompletableFuture<T> submit(Pool pool, Task<T> task) {
            try {
                return CompletableFuture.completedFuture(task.run(store));
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        }
    }

    private final class InlineController implements Controller {
        @Override
        public CompletableFuture<CommandReply> submit(ControllerCommand command, long deadlineNanos) {
            beforeCommit.run();
            apply(MetadataRecords.backupsChanged(assertDoesNotThrow(
                    () -> ((ControllerCommand.ChangeBackups) command).change().apply(image))));
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<MetadataImage> read(long deadlineNanos) {
            return CompletableFuture.completedFuture(image);
        }

        @Override
        public int leadingTerm() {
            return 1;
        }
    }
}
