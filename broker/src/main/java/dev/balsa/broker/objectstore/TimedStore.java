package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One task's view of the store. It counts the calls, and gives each a deadline that another thread watches. */
final class TimedStore implements ObjectStore {
    private interface Call<T> {
        T run() throws IOException;
    }

    private final ObjectStore store;
    private final StoreCounters counters;
    private final LongSupplier nanoTime;
    private final Duration timeout;
    private volatile boolean isCalling;
    private volatile long deadlineNanos;
    private volatile @Nullable ObjectStoreException abandoned;

    TimedStore(ObjectStore store, StoreCounters counters, LongSupplier nanoTime, Duration timeout) {
        this.store = store;
        this.counters = counters;
        this.nanoTime = nanoTime;
        this.timeout = timeout;
    }

    boolean isOverdue() {
        return !isAbandoned() && isCalling && nanoTime.getAsLong() - deadlineNanos > 0;
    }

    boolean isCalling() {
        return isCalling;
    }

    /** Keeps the last call and its deadline in effect; see {@link SuspendedCall}. */
    void suspend() {
        isCalling = true;
    }

    boolean isAbandoned() {
        return abandoned != null;
    }

    /** Fails the current call when it returns, and all later ones. */
    void abandon(ObjectStoreException cause) {
        abandoned = cause;
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        call(0, () -> {
            store.put(key, sizeBytes, () -> new Progress(content.open(), sizeBytes));
            return key;
        });
        counters.bytesWritten.add(sizeBytes);
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        byte[] bytes = call(length, () -> store.get(key, position, length));
        counters.bytesRead.add(bytes.length);
        return bytes;
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        return call(0, () -> store.head(key));
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        call(head(fromKey).orElseThrow(() -> ObjectStoreException.notFound(fromKey)), () -> {
            store.copy(fromKey, toKey);
            return toKey;
        });
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        return call(0, () -> store.list(prefix, token));
    }

    @Override
    public void delete(String key) throws IOException {
        call(0, () -> {
            store.delete(key);
            return key;
        });
    }

    private <T> T call(long bytes, Call<T> call) throws IOException {
        extendDeadline(bytes);
        counters.requests.increment();
        isCalling = true;
        try {
            T result = call.run();
            requireWanted();
            counters.succeeded();
            return result;
        } catch (ObjectStoreException e) {
            if (e.kind() != ObjectStoreException.Kind.NOT_FOUND && !isAbandoned()) {
                counters.failed(e);
            }
            throw e;
        } finally {
            isCalling = false;
        }
    }

    private void extendDeadline(long bytes) throws ObjectStoreException {
        requireWanted();
        deadlineNanos =
                nanoTime.getAsLong() + ObjectStore.timeoutFor(bytes, timeout).toNanos();
    }

    private void requireWanted() throws ObjectStoreException {
        ObjectStoreException cause = abandoned;
        if (cause != null) {
            throw new ObjectStoreException(cause.kind(), String.valueOf(cause.getMessage()));
        }
    }

    /** An upload has time as long as it advances, and then for the store to make all of it durable. */
    private final class Progress extends FilterInputStream {
        private final long sizeBytes;
        private long position;

        Progress(InputStream in, long sizeBytes) {
            super(in);
            this.sizeBytes = sizeBytes;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            requireWanted();
            int count = in.read(target, offset, length);
            position += Math.max(0, count);
            extendDeadline(position < sizeBytes ? 0 : sizeBytes);
            return count;
        }
    }
}
