package dev.balsa.broker.tiering;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Downloads and caches a broker's remote blocks and indexes. A download reserves its memory until its value has been
 * read, or for a second after it has arrived. Further downloads wait in order, so readers do not evict each other's
 * blocks before using them. Read-ahead gets at most half of the memory. Thread-safe and non-blocking.
 */
public final class RemoteCache {
    /** How long a lookup waits for a download, which continues for its retry. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);

    static final int MAX_READ_AHEAD = 32;

    private static final long MAX_BYTES = 1 << 30;
    private static final int MAX_DOWNLOADS = 2 * MAX_READ_AHEAD;
    private static final int MAX_QUEUED = 1_000;
    private static final int SLOT_BYTES = 2 << 10;
    private static final long RESERVATION_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A fault is kept until a reader has seen it, since the fetch that started the download may have returned. */
    private static final long UNSEEN_FAULT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long SEEN_FAULT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    interface Value {
        long sizeBytes();

        default boolean isIntact() {
            return true;
        }
    }

    /** @param key determines the value and its type */
    record Download<T extends Value>(Object key, long sizeBytes, ObjectStorage.Task<T> task) {}

    private final class Slot {
        private final Download<?> download;
        private final CompletableFuture<Value> value = new CompletableFuture<>();
        private @Nullable Stage stage;
        private long sizeBytes;
        private long arrivedNanos;
        private boolean isWanted;
        private boolean isIndex;
        private OptionalLong retryNanos = OptionalLong.empty();

        Slot(Download<?> download) {
            this.download = download;
            this.sizeBytes = SLOT_BYTES + download.sizeBytes();
        }

        void moveTo(@Nullable Stage next) {
            if (stage != null) {
                stage.slots.remove(this);
                stage.bytes -= sizeBytes;
                account.add(queued.equals(stage) ? 0 : -sizeBytes);
            }
            stage = next;
            if (next != null) {
                next.slots.add(this);
                next.bytes += sizeBytes;
                account.add(queued.equals(next) ? 0 : sizeBytes);
            }
        }
    }

    /** The slots in one state, oldest first. */
    private static final class Stage {
        private final SequencedSet<Slot> slots = new LinkedHashSet<>();
        private long bytes;
    }

    private final ObjectStorage objects;
    private final HeapAccount account;
    private final MonotonicClock clock;
    private final ObjLongConsumer<Runnable> timer;
    private final Map<Object, Slot> slots = new HashMap<>();
    private final Stage queued = new Stage();
    private final Stage downloading = new Stage();
    private final Stage reserved = new Stage();
    private final Stage unread = new Stage();
    private final Stage consumed = new Stage();
    /** A block cannot be found without its index, which therefore has to outlast the block's wait in the queue. */
    private final Stage indexes = new Stage();

    private boolean isExpiryScheduled;

    /**
     * @param timer runs a task later, after so many nanoseconds
     */
    public RemoteCache(
            ObjectStorage objects, HeapAccount account, MonotonicClock clock, ObjLongConsumer<Runnable> timer) {
        this.objects = objects;
        this.account = account;
        this.clock = clock;
        this.timer = timer;
    }

    MonotonicClock clock() {
        return clock;
    }

    /** As {@link ObjectStorage#suspect}. */
    void suspect(String key) {
        objects.suspect(key);
    }

    ObjectKeys keys() {
        return objects.keys();
    }

    /** Returns the value if it is cached or being downloaded. The caller must not complete the future. */
    synchronized <T extends Value> @Nullable CompletableFuture<T> find(Download<T> download) {
        Slot slot = touch(download);
        if (slot == null) {
            return null;
        }
        slot.isWanted = true;
        long soonNanos = clock.nanos() + SEEN_FAULT_NANOS;
        if (slot.retryNanos.orElse(soonNanos) - soonNanos > 0) {
            slot.retryNanos = OptionalLong.of(soonNanos);
        }
        return valueOf(slot);
    }

    /** Like {@link #find}, but starts or queues the download if necessary. */
    <T extends Value> CompletableFuture<T> get(Download<T> download) {
        Slot slot;
        synchronized (this) {
            CompletableFuture<T> known = find(download);
            if (known != null) {
                return known;
            }
            if (queued.slots.size() >= MAX_QUEUED) {
                return CompletableFuture.failedFuture(unavailable("too many reads are waiting for the object store"));
            }
            slot = enqueue(download);
            slot.isWanted = true;
        }
        startQueued();
        return valueOf(slot);
    }

    /** Like {@link #get}, but returns null unless the download can start now and leaves room for others. */
    <T extends Value> @Nullable CompletableFuture<T> readAhead(Download<T> download) {
        Slot slot;
        synchronized (this) {
            Slot known = touch(download);
            if (known != null) {
                return valueOf(known);
            }
            expireReservations();
            if (!queued.slots.isEmpty()
                    || downloading.slots.size() >= MAX_READ_AHEAD
                    || downloading.bytes + reserved.bytes + download.sizeBytes() > capacityBytes() / 2) {
                return null;
            }
            slot = enqueue(download);
        }
        startQueued();
        return valueOf(slot);
    }

    /** Ends the reservation of a value that its reader has finished with. */
    void release(Download<?> download) {
        synchronized (this) {
            Slot slot = slots.get(download.key());
            if (reserved.slots.contains(slot) || unread.slots.contains(slot)) {
                Objects.requireNonNull(slot).moveTo(consumed);
            }
        }
        startQueued();
    }

    /** Returns a copy that fails after {@link #MAX_WAIT_NANOS}. */
    <T> CompletableFuture<T> withTimeout(CompletableFuture<T> value) {
        // The timer must not keep a block alive.
        var due = new CompletableFuture<Void>();
        var _ = value.whenComplete((_, _) -> due.complete(null));
        timer.accept(() -> due.complete(null), MAX_WAIT_NANOS);
        return due.thenCompose(_ -> value.isDone()
                ? value
                : CompletableFuture.failedFuture(unavailable("the object store is slow or does not respond")));
    }

    private long capacityBytes() {
        return Math.min(MAX_BYTES, account.limitBytes());
    }

    synchronized long sizeBytes() {
        return downloading.bytes + reserved.bytes + unread.bytes + consumed.bytes + indexes.bytes;
    }

    @SuppressWarnings("unchecked")
    private static <T extends Value> CompletableFuture<T> valueOf(Slot slot) {
        return (CompletableFuture<T>) slot.value;
    }

    private static ObjectStoreException unavailable(String cause) {
        return new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, cause);
    }

    private @Nullable Slot touch(Download<?> download) {
        Slot slot = slots.get(download.key());
        if (slot == null) {
            return null;
        }
        if (slot.retryNanos.isPresent() && clock.nanos() - slot.retryNanos.getAsLong() >= 0) {
            remove(slot);
            return null;
        }
        if (unread.slots.contains(slot) || consumed.slots.contains(slot)) {
            slot.moveTo(unread);
        } else if (indexes.slots.contains(slot)) {
            slot.moveTo(indexes);
        }
        return slot;
    }

    private Slot enqueue(Download<?> download) {
        var slot = new Slot(download);
        slots.put(download.key(), slot);
        slot.moveTo(queued);
        return slot;
    }

    private void remove(Slot slot) {
        slot.moveTo(null);
        slots.remove(slot.download.key());
    }

    private void startQueued() {
        for (Slot slot = admit(); slot != null; slot = admit()) {
            start(slot);
        }
    }

    /** The last download may exceed the capacity, so that a batch of any size can be read. */
    private synchronized @Nullable Slot admit() {
        expireReservations();
        Slot admitted = null;
        if (!queued.slots.isEmpty() && downloading.slots.size() < MAX_DOWNLOADS) {
            if (downloading.bytes + reserved.bytes + indexes.bytes < capacityBytes()) {
                admitted = queued.slots.getFirst();
                admitted.moveTo(downloading);
            } else if (!isExpiryScheduled) {
                isExpiryScheduled = true;
                timer.accept(this::onExpiryDue, RESERVATION_NANOS / 10);
            }
        }
        // Taking from the larger stage keeps a fast reader from flushing the blocks of slow ones.
        while (sizeBytes() > capacityBytes() && unread.bytes + consumed.bytes > 0) {
            remove((consumed.bytes >= unread.bytes ? consumed : unread).slots.getFirst());
        }
        return admitted;
    }

    private void onExpiryDue() {
        synchronized (this) {
            isExpiryScheduled = false;
        }
        startQueued();
    }

    private void expireReservations() {
        while (!reserved.slots.isEmpty()
                && clock.nanos() - reserved.slots.getFirst().arrivedNanos >= RESERVATION_NANOS) {
            Slot slot = reserved.slots.getFirst();
            slot.moveTo(slot.isIndex ? indexes : unread);
        }
        while (indexes.bytes > capacityBytes() / 4) {
            remove(indexes.slots.getFirst());
        }
    }

    private void start(Slot slot) {
        CompletableFuture<? extends Value> result = objects.submit(ObjectStorage.Pool.READ, slot.download.task());
        // After an immediate rejection the caller's loop continues, instead of a recursion through the whole queue.
        boolean isImmediate = result.isDone();
        var _ = result.whenComplete((value, thrown) -> {
            onArrived(slot, value);
            if (thrown == null) {
                slot.value.complete(value);
            } else {
                slot.value.completeExceptionally(thrown);
            }
            if (!isImmediate) {
                startQueued();
            }
        });
    }

    private synchronized void onArrived(Slot slot, @Nullable Value value) {
        slot.moveTo(null);
        slot.sizeBytes = SLOT_BYTES + (value == null ? 0 : value.sizeBytes());
        slot.arrivedNanos = clock.nanos();
        slot.isIndex = value instanceof BlockIndex;
        slot.moveTo(reserved);
        if (value == null || !value.isIntact()) {
            slot.retryNanos = OptionalLong.of(slot.arrivedNanos + (slot.isWanted ? UNSEEN_FAULT_NANOS : 0));
        }
    }
}
