package dev.balsa.broker.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VerificationPageTest {
    private static final String MANIFEST = "backups/cluster/id.manifest";
    private static final int LARGE_BYTES = (8 << 20) + 5;

    private final MemoryObjectStore store = new MemoryObjectStore();

    /** Advances so fast that every page ends after one read. */
    private final AtomicLong nanos = new AtomicLong();

    private int pages;

    @BeforeEach
    void writeBackup() throws IOException {
        var partition = PartitionBackup.newBuilder()
                .addObjects(write("large", LARGE_BYTES))
                .addObjects(write("small", 10));
        var contents = BackupContents.newBuilder()
                .setMetadata(write("metadata", 0))
                .addGroups(write("groups", 10))
                .addTransactions(write("transactions", 10));
        contents.addTopicsBuilder()
                .addPartitionsBuilder()
                .setDescription(StoredObjects.write(
                        store, "description", partition.build().toByteArray()));
        StoredObject root =
                StoredObjects.write(store, "contents", contents.build().toByteArray());
        StoredObjects.writeManifest(
                store, MANIFEST, BackupManifest.newBuilder().setContents(root).build());
    }

    @Test
    void continuesAChecksumAcrossPages() throws Exception {
        assertEquals(List.of(), corruptKeys());
        assertEquals(9, pages);
    }

    @ParameterizedTest
    @ValueSource(strings = {MANIFEST, "contents", "groups", "transactions", "description", "large", "small"})
    void namesACorruptLongerOrMissingObjectOnce(String key) throws Exception {
        byte[] intact = store.get(key, 0, LARGE_BYTES);
        store.corrupt(key, 1);
        assertEquals(List.of(key), corruptKeys());
        store.put(key, Arrays.copyOf(intact, intact.length + 1));
        assertEquals(List.of(key), corruptKeys());
        store.lose(key);
        assertEquals(List.of(key), corruptKeys());
    }

    @Test
    void anOutageIsAnErrorAndNoProblemOfTheBackup() {
        store.setFaults(call -> {
            if (call.key().equals("small")) {
                store.setDown(true);
                return MemoryObjectStore.Outcome.FAIL;
            }
            return MemoryObjectStore.Outcome.SUCCEED;
        });
        assertThrows(ObjectStoreException.class, this::corruptKeys);
    }

    @Test
    void namesAnObjectThatAloneCannotBeRead() throws Exception {
        store.setFaults(call ->
                call.key().equals("small") ? MemoryObjectStore.Outcome.FAIL : MemoryObjectStore.Outcome.SUCCEED);
        assertEquals(List.of("small"), corruptKeys());
    }

    private StoredObject write(String key, int sizeBytes) throws IOException {
        return StoredObjects.write(store, key, new byte[sizeBytes]);
    }

    private List<String> corruptKeys() throws IOException, FailureException {
        List<String> keys = new ArrayList<>();
        String token = "";
        do {
            var page = new VerificationPage(token, () -> nanos.addAndGet(TimeUnit.MINUTES.toNanos(1)))
                    .verify(store, MANIFEST);
            page.getProblemsList().forEach(problem -> keys.add(problem.getKey()));
            token = page.getNextPageToken();
            pages++;
        } while (!token.isEmpty());
        return keys;
    }
}
