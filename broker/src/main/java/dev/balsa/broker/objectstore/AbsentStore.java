package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.io.IOException;
import java.util.OptionalLong;

/** Fails every call, on a broker without an object store. */
public record AbsentStore(int brokerId) implements ObjectStore {
    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        throw failure();
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        throw failure();
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        throw failure();
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        throw failure();
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        throw failure();
    }

    @Override
    public void delete(String key) throws IOException {
        throw failure();
    }

    private ObjectStoreException failure() {
        return new ObjectStoreException(
                ObjectStoreException.Kind.MISCONFIGURED,
                "broker " + brokerId + " has no object store; set object.store.url on every node and restart it");
    }
}
