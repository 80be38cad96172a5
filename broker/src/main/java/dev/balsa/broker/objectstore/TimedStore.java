package dev.balsa.broker.objectstore;

import dev.balsa.broker.objectstore.StoreCounters.Access;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One task's view of the store. It counts the calls, and gives each a deadline that another thread watches. */
final class TimedStore implements ObjectStore {
    private interface Call<T> {
        T run() throws IOException;
    }

    private final ObjectStore store;
    private final Watch watch;
    private final StoreCounters counters;
    private final LongSupplier nanoTime;
    private final Duration timeout;
    /** The state that the views of one task share. */
    private static final class Watch {
        volatile boolean isCalling;
        volatile long deadlineNanos;
        volatile Consumer<ObjectStoreException> onTimeout = _ -> {};
        volatile @Nullable ObjectStoreException abandoned;
    }

    TimedStore(ObjectStore store, StoreCounters counters, LongSupplier nanoTime, Duration timeout) {
        this(store, new Watch(), counters, nanoTime, timeout);
    }

    private TimedStore(
            ObjectStore store, Watch watch, StoreCounters counters, LongSupplier nanoTime, Duration timeout) {
        this.watch = watch;
        this.store = store;
        this.counters = counters;
        this.nanoTime = nanoTime;
        this.timeout = timeout;
    }

    /** Returns the same task's view of another store, whose failures say nothing about this one. */
    TimedStore alongside(ObjectStore other) {
        return new TimedStore(other, watch, new StoreCounters(), nanoTime, timeout);
    }

    boolean isOverdue() {
        return !isAbandoned() && watch.isCalling && nanoTime.getAsLong() - watch.deadlineNanos > 0;
    }

    boolean isCalling() {
        return watch.isCalling;
    }

    /** Keeps the last call and its deadline in effect; see {@link SuspendedCall}. */
    void suspend() {
        watch.isCalling = true;
    }

    boolean isAbandoned() {
        return watch.abandoned != null;
    }

    /** Counts the overdue call against the store that it went to, and against its kind of access only. */
    void countTimeout(ObjectStoreException cause) {
        watch.onTimeout.accept(cause);
    }

    /** Fails the current call when it returns, and all later ones. */
    void abandon(ObjectStoreException cause) {
        watch.abandoned = cause;
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        call(Access.OTHER, key, 0, () -> {
            store.put(key, sizeBytes, () -> new Progress(content.open(), sizeBytes));
            return key;
        });
        counters.bytesWritten.add(sizeBytes);
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        byte[] bytes = call(Access.READ, key, length, () -> store.get(key, position, length, () -> setDeadline(0)));
        counters.bytesRead.add(bytes.length);
        return bytes;
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        return call(Access.READ, key, 0, () -> store.head(key));
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        call(Access.OTHER, toKey, head(fromKey).orElseThrow(() -> ObjectStoreException.notFound(fromKey)), () -> {
            store.copy(fromKey, toKey);
            return toKey;
        });
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        return call(Access.OTHER, prefix, 0, () -> store.list(prefix, token));
    }

    @Override
    public long spareBytes() throws IOException {
        return call(Access.OTHER, "", 0, store::spareBytes);
    }

    @Override
    public void delete(String key) throws IOException {
        call(Access.DELETE, key, 0, () -> {
            store.delete(key);
            return key;
        });
    }

    @Override
    public boolean isVersioned() throws IOException {
        return call(Access.OPTIONAL, "", 0, store::isVersioned);
    }

    @Override
    public Duration defaultRetention() throws IOException {
        return call(Access.OPTIONAL, "", 0, store::defaultRetention);
    }

    @Override
    public Optional<Lock> lock(String key) throws IOException {
        return call(Access.OPTIONAL, key, 0, () -> store.lock(key));
    }

    @Override
    public void setLock(String key, Lock lock) throws IOException {
        call(Access.OPTIONAL, key, 0, () -> {
            store.setLock(key, lock);
            return key;
        });
    }

    private <T> T call(Access access, String key, long bytes, Call<T> call) throws IOException {
        extendDeadline(bytes);
        counters.requests.increment();
        watch.onTimeout = cause -> counters.failed(access, key, cause);
        // An upload may read its content from the other store.
        boolean wasCalling = watch.isCalling;
        watch.isCalling = true;
        try {
            T result = call.run();
            requireWanted();
            counters.succeeded(access, key);
            return result;
        } catch (ObjectStoreException e) {
            if (e.kind() != ObjectStoreException.Kind.NOT_FOUND && !isAbandoned()) {
                counters.failed(access, key, e);
            }
            throw e;
        } finally {
            watch.isCalling = wasCalling;
        }
    }

    private void extendDeadline(long bytes) throws ObjectStoreException {
        requireWanted();
        setDeadline(bytes);
    }

    private void setDeadline(long bytes) {
        watch.deadlineNanos =
                nanoTime.getAsLong() + ObjectStore.timeoutFor(bytes, timeout).toNanos();
    }

    private void requireWanted() throws ObjectStoreException {
        ObjectStoreException cause = watch.abandoned;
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
