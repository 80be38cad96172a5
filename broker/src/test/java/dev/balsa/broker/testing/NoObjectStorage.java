package dev.balsa.broker.testing;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.log.io.ObjectStoreException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Fails every task, on a broker without an object store. */
public record NoObjectStorage(ObjectKeys keys, int brokerId) implements ObjectStorage {
    @Override
    public String url() {
        return "";
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        return CompletableFuture.failedFuture(new ObjectStoreException(
                ObjectStoreException.Kind.MISCONFIGURED,
                "broker " + brokerId + " has no object store; set object.store.url on every node and restart it"));
    }
}
