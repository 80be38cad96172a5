package dev.balsa.broker.backup.restore;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.testing.MemoryObjectStore;
import dev.balsa.testing.MemoryObjectStore.Operation;
import dev.balsa.testing.MemoryObjectStore.Outcome;
import java.io.IOException;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RestoreStoreTest {
    @Test
    void failedCopyIsCorruptionOnlyIfItsSourceIsCorrupt() throws IOException {
        String name = "/topics/" + new UUID(1, 2) + "/0/00000000000000000000-00000000000000000009-00000000.log";
        var store = new MemoryObjectStore();
        StoredObject from = StoredObjects.write(store, "clusters/old" + name, new byte[9]);
        StoredObject to = from.toBuilder().setKey("clusters/new" + name).build();
        var restore = new RestoreStore(store, store, "staging/", /* writes= */ true, from);
        store.setFaults(call -> call.operation() == Operation.COPY ? Outcome.FAIL : Outcome.SUCCEED);

        assertFalse(assertThrows(ObjectStoreException.class, () -> restore.copy(from, to))
                .isMissingOrCorrupt());
        store.corrupt(from.getKey(), 0);
        assertTrue(assertThrows(ObjectStoreException.class, () -> restore.copy(from, to))
                .isMissingOrCorrupt());
    }
}
