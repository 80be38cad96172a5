package dev.balsa.broker.objectstore;

import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.broker.objectstore.ObjectStoreStats.Outage;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits work only on the store that the whole cluster uses. The metadata names a marker object, and each node that
 * finds it writes a confirmation beside it. The store is usable while it has the marker and the confirmations of a
 * majority, which a directory on one node's disk never gets. Reads need neither, because their data has checksums.
 * A copy of the store has these objects too, so whatever gives up a local copy first calls {@link #requireShared}.
 */
public final class SharedObjectStorage implements ObjectStorage {
    private static final Logger LOG = LoggerFactory.getLogger(SharedObjectStorage.class);
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long FAILED_PROBE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** For how long after a start or a change of the nodes tasks wait for the marker and its confirmations. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * @param storeId empty until the active controller has marked a store
     * @param nodes the ids of all brokers and controllers, sorted
     */
    public record Expected(String storeId, List<Integer> nodes) {}

    private record Verdict(Expected expected, boolean isConfirmed, boolean lacksMarker, Optional<String> problem) {}

    /** Ends a task before it has changed anything. */
    private static final class NotYetConfirmed extends IOException {}

    private final ObjectStorage storage;
    private final int nodeId;
    private final Supplier<Expected> metadata;
    private final BooleanSupplier isFrozen;
    private final LongSupplier nanoTime;
    private final ObjLongConsumer<Runnable> timer;
    private volatile Verdict verdict;
    private volatile @Nullable ObjectStoreException markError;
    private volatile @Nullable StoreWitnesses witnesses;

    // Guarded by this.
    private Expected latest;
    private long changedNanos;

    // Owned by the thread that calls tick.
    private CompletableFuture<?> probe = CompletableFuture.completedFuture(true);
    private @Nullable Expected probed;
    private long probedNanos;

    /**
     * @param isFrozen whether {@code object.store.frozen} forbids all changes
     * @param timer runs an action after a delay in nanoseconds
     */
    public SharedObjectStorage(
            ObjectStorage storage,
            int nodeId,
            Supplier<Expected> metadata,
            BooleanSupplier isFrozen,
            LongSupplier nanoTime,
            ObjLongConsumer<Runnable> timer) {
        this.storage = storage;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.isFrozen = isFrozen;
        this.nanoTime = nanoTime;
        this.timer = timer;
        latest = metadata.get();
        changedNanos = nanoTime.getAsLong();
        verdict = new Verdict(latest, false, false, Optional.empty());
    }

    /** Call it once the broker can reach its peers. */
    public void connect(StoreWitnesses others) {
        witnesses = others;
    }

    @Override
    public String url() {
        return storage.url();
    }

    @Override
    public ObjectKeys keys() {
        return storage.keys();
    }

    @Override
    public ObjectStoreStats stats() {
        ObjectStoreStats stats = storage.stats();
        // A store that is not confirmed serves no reads, but a failed request names the cause more precisely.
        Optional<Outage> unconfirmed = verdict.problem()
                .map(problem ->
                        new Outage(stats.outage().map(Outage::message).orElse(problem), /* affectsReads= */ true));
        return new ObjectStoreStats(
                stats.requests(),
                stats.errors(),
                stats.bytesRead(),
                stats.bytesWritten(),
                unconfirmed.or(stats::outage),
                stats.rejectedDeletion());
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        return read(pool, "", (_, own) -> {
            if (pool == Pool.UPLOAD) {
                requireNotFrozen();
            }
            if (pool != Pool.READ) {
                requireConfirmed(((CheckedStore) own).store());
            }
            return task.run(own);
        });
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> read(Pool pool, String sourceUrl, SourceTask<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        attempt(pool, sourceUrl, task, result);
        return result;
    }

    private <T extends @Nullable Object> void attempt(
            Pool pool, String sourceUrl, SourceTask<T> task, CompletableFuture<T> result) {
        SourceTask<T> checked = (source, store) -> {
            Expected expected = expected();
            var own = new CheckedStore(store, () -> requireMarker(store, expected), () -> {
                requireNotFrozen();
                requireConfirmed(store);
            });
            return task.run(source.equals(store) ? own : source, own);
        };
        var _ = storage.read(pool, sourceUrl, checked).whenComplete((value, error) -> {
            switch (error) {
                case null -> result.complete(value);
                case NotYetConfirmed _ -> timer.accept(() -> attempt(pool, sourceUrl, task, result), RETRY_NANOS);
                default -> result.completeExceptionally(error);
            }
        });
    }

    private void requireConfirmed(ObjectStore store) throws IOException {
        Expected expected = expected();
        if (!isConfirmed(expected)) {
            confirm(store, expected);
        }
    }

    private void requireNotFrozen() throws ObjectStoreException {
        if (isFrozen.getAsBoolean()) {
            throw new ObjectStoreException(Kind.MISCONFIGURED, DynamicOptions.FROZEN_MESSAGE);
        }
    }

    @Override
    public CompletableFuture<Void> requireShared(StoredObject object) {
        StoreWitnesses others = witnesses;
        if (others == null) {
            return CompletableFuture.failedFuture(StorePool.unavailable("the broker is starting"));
        }
        return submit(Pool.CONTROL, store -> {
                    requireNotFrozen();
                    StoredObjects.requirePresent(store, object);
                    return object;
                })
                .thenCompose(_ -> CompletableFuture.allOf(expected().nodes().stream()
                        .filter(node -> node != nodeId && !others.isDead().test(node))
                        .map(node -> requireFound(others, node, object))
                        .toArray(CompletableFuture[]::new)));
    }

    private CompletableFuture<Void> requireFound(StoreWitnesses others, int node, StoredObject object) {
        return others.find()
                .apply(node, object)
                .exceptionallyCompose(error -> CompletableFuture.failedFuture(
                        StorePool.unavailable("node " + node + " has not confirmed that it sees the same object store: "
                                + ObjectStoreFailures.of(error).message())))
                .thenCompose(response -> response.getFound()
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new ObjectStoreException(
                                Kind.MISCONFIGURED,
                                "nodes " + nodeId + " and " + node + " see different object stores: " + url() + " has "
                                        + object.getKey() + ", and " + response.getStoreUrl() + " on node " + node
                                        + " lacks it; give all nodes the same store")));
    }

    @Override
    public void suspect(String key) {
        StoreWitnesses others = witnesses;
        if (others != null) {
            others.suspects().accept(key);
        }
    }

    /**
     * Confirms the store for the other nodes, and keeps {@link #stats} current. Call it periodically, on one thread.
     */
    public void tick() {
        Expected expected = expected();
        ObjectStoreStats stats = stats();
        long intervalNanos = isConfirmed(expected) && stats.outage().isEmpty() ? PROBE_NANOS : FAILED_PROBE_NANOS;
        if (probe.isDone() && (!expected.equals(probed) || nanoTime.getAsLong() - probedNanos >= intervalNanos)) {
            probed = expected;
            probedNanos = nanoTime.getAsLong();
            probe = storage.submit(Pool.CONTROL, store -> {
                confirm(store, expected);
                if (stats.rejectedDeletion().isPresent() && !isFrozen.getAsBoolean()) {
                    store.delete(stats.rejectedDeletion().get().probeKey());
                }
                return true;
            });
        }
    }

    /** Whether the store has responded that it lacks this marker. */
    public boolean lacksMarker(String storeId) {
        Verdict last = verdict;
        return last.lacksMarker() && last.expected().storeId().equals(storeId);
    }

    /** Writes a marker, which has no effect until the metadata names it. */
    public CompletableFuture<?> mark(String storeId) {
        return storage.submit(Pool.CONTROL, store -> {
            try {
                // Some servers create a mistyped bucket on the first upload, but not on a listing.
                store.list(keys().markers(), "");
                write(store, marker(storeId));
                markError = null;
                return true;
            } catch (ObjectStoreException e) {
                markError = e;
                throw e;
            }
        });
    }

    private void confirm(ObjectStore store, Expected expected) throws IOException {
        if (expected.storeId().isEmpty()) {
            // Names wrong credentials or a missing bucket, if that is the cause.
            store.list(keys().markers(), "");
            throw unconfirmed(
                    expected,
                    Objects.requireNonNullElse(
                            markError,
                            StorePool.unavailable(
                                    "the active controller has not marked the object store; set object.store.url on every node, and see `balsa cluster health`")));
        }
        requireMarker(store, expected);
        String own = confirmation(expected, nodeId);
        if (store.head(own).isEmpty()) {
            write(store, own);
        }
        if (isConfirmed(expected)) {
            return;
        }
        List<Integer> absent = new ArrayList<>();
        for (int node : expected.nodes()) {
            if (store.head(confirmation(expected, node)).isEmpty()) {
                absent.add(node);
            }
        }
        if (2 * absent.size() >= expected.nodes().size()) {
            throw unconfirmed(
                    expected,
                    StorePool.unavailable(
                            "nodes " + absent + " have not confirmed that they see the same object store " + url()
                                    + " as node " + nodeId
                                    + "; start them with the same object.store.url, and put a directory on a file system that all nodes share"));
        }
        conclude(new Verdict(expected, true, false, Optional.empty()));
    }

    private void requireMarker(ObjectStore store, Expected expected) throws IOException {
        String marker = marker(expected.storeId());
        if (!expected.storeId().isEmpty() && store.head(marker).isEmpty()) {
            String problem = url() + " on node " + nodeId
                    + " is not this cluster's object store; correct object.store.url, mount the directory that all nodes share, or copy the whole store there. Only if the store is lost for good, create the empty object "
                    + marker + " in the new one";
            conclude(new Verdict(expected, false, true, Optional.of(problem)));
            throw new ObjectStoreException(Kind.MISCONFIGURED, problem);
        }
    }

    private IOException unconfirmed(Expected expected, ObjectStoreException cause) {
        boolean waits = isInGrace() && cause.kind() == Kind.UNAVAILABLE;
        conclude(new Verdict(
                expected, false, false, waits ? Optional.empty() : Optional.of(String.valueOf(cause.getMessage()))));
        return waits ? new NotYetConfirmed() : cause;
    }

    private synchronized void conclude(Verdict next) {
        if (next.problem().isPresent() && !next.problem().equals(verdict.problem())) {
            LOG.warn("The object store is not usable: {}", next.problem().get());
        }
        verdict = next;
    }

    private boolean isConfirmed(Expected expected) {
        Verdict last = verdict;
        return last.isConfirmed() && last.expected().equals(expected);
    }

    private synchronized Expected expected() {
        Expected current = metadata.get();
        if (!current.equals(latest)) {
            latest = current;
            changedNanos = nanoTime.getAsLong();
        }
        return current;
    }

    private synchronized boolean isInGrace() {
        return nanoTime.getAsLong() - changedNanos < GRACE_NANOS;
    }

    private String marker(String storeId) {
        return keys().markers() + storeId;
    }

    private String confirmation(Expected expected, int node) {
        return marker(expected.storeId()) + ".node-" + node;
    }

    private static void write(ObjectStore store, String key) throws IOException {
        StoredObjects.write(
                store, key, "Balsa recognizes its store by this object.\n".getBytes(StandardCharsets.UTF_8));
    }
}
