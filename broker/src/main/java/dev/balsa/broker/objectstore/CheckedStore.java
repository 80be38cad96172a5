package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Guards a task against the wrong store.
 *
 * @param check runs after every response that a wrong store, such as an empty mount point, would also have given
 * @param beforeWrite runs before every change
 */
record CheckedStore(ObjectStore store, Check check, Check beforeWrite) implements ObjectStore {
    interface Check {
        void run() throws IOException;
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        beforeWrite.run();
        store.put(key, sizeBytes, content);
        check.run();
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        return get(key, position, length, () -> {});
    }

    @Override
    public byte[] get(String key, long position, int length, Runnable onProgress) throws IOException {
        try {
            return store.get(key, position, length, onProgress);
        } catch (ObjectStoreException e) {
            throw checked(e);
        }
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        OptionalLong size = store.head(key);
        if (size.isEmpty()) {
            check.run();
        }
        return size;
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        beforeWrite.run();
        try {
            store.copy(fromKey, toKey);
        } catch (ObjectStoreException e) {
            throw checked(e);
        }
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        Page page = store.list(prefix, token);
        check.run();
        return page;
    }

    @Override
    public long spareBytes() throws IOException {
        return store.spareBytes();
    }

    @Override
    public void delete(String key) throws IOException {
        beforeWrite.run();
        store.delete(key);
        check.run();
    }

    @Override
    public boolean isVersioned() throws IOException {
        return store.isVersioned();
    }

    @Override
    public Duration defaultRetention() throws IOException {
        return store.defaultRetention();
    }

    @Override
    public Optional<Lock> lock(String key) throws IOException {
        return store.lock(key);
    }

    @Override
    public void setLock(String key, Lock lock) throws IOException {
        beforeWrite.run();
        store.setLock(key, lock);
    }

    private ObjectStoreException checked(ObjectStoreException error) throws IOException {
        if (error.kind() == ObjectStoreException.Kind.NOT_FOUND) {
            check.run();
        }
        return error;
    }
}
