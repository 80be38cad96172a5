package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ScrubCursor;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Downloads and verifies the objects of a {@link StoreWalk} one by one, at the configured rate, and reports the missing
 * or corrupt ones as suspects. It continues after a cursor, because a pass can take days. Control thread only, and for
 * one use.
 */
final class StoreRead implements StoreWalk.Visitor {
    private static final long CHECKPOINT_MS = 300_000;

    /** A request costs the store about as much as this many bytes do. */
    private static final long REQUEST_BYTES = 16 << 10;

    private static final long SUSPECTS_PAUSE_MS = 100;

    private static final Comparator<ScrubCursor> ORDER = Comparator.comparingLong(ScrubCursor::getSequence)
            .reversed()
            .thenComparing(ScrubCursor::getPartition)
            .thenComparing(ScrubCursor::getKey);

    private final BackupDependencies broker;
    private final Suspects suspects;
    private final StoreCheck.Scope scope;
    private final Function<ScrubCursor, CompletableFuture<?>> checkpoint;
    private final ScrubCursor start;
    private final StoreWalk walk;
    private ScrubCursor cursor;
    private long checkpointNanos;

    /**
     * @param scope only {@code isWanted} and {@code onChecked} apply
     * @param checkpoint saves the cursor
     */
    StoreRead(
            BackupDependencies broker,
            Suspects suspects,
            StoreCheck.Scope scope,
            ScrubCursor start,
            Function<ScrubCursor, CompletableFuture<?>> checkpoint) {
        this.broker = broker;
        this.suspects = suspects;
        this.scope = scope;
        this.checkpoint = checkpoint;
        this.start = start;
        this.cursor = start;
        this.walk = new StoreWalk(broker, this, 1);
        this.checkpointNanos = broker.clock().nanos();
    }

    /** Where to continue after a failure. */
    ScrubCursor cursor() {
        return cursor;
    }

    CompletableFuture<?> run() {
        List<BackupManifest> backups = broker.metadata().image().backups().backups().stream()
                .filter(manifest -> manifest.getSequence() <= start.getSequence())
                .toList();
        return walk.topics().thenCompose(_ -> requireListed()).thenCompose(_ -> walk.backups(backups));
    }

    @Override
    public boolean wants(long sequence, String partition) {
        return ORDER.compare(position(sequence, partition, start.getKey()), start) >= 0;
    }

    @Override
    public boolean revisits(String partition) {
        return false;
    }

    @Override
    public CompletableFuture<?> visit(long sequence, List<NeededObject> objects, Set<String> shared) {
        // Every check reads the objects that hold no records.
        List<NeededObject> unread = objects.stream()
                .filter(needed -> needed.role() != NeededObject.Role.METADATA && !shared.contains(needed.key()))
                .filter(needed -> ORDER.compare(position(sequence, needed), start) > 0)
                .sorted(Comparator.comparing(NeededObject::key))
                .toList();
        return (sequence == StoreWalk.TOPICS ? requireListed() : CompletableFuture.completedFuture(null))
                .thenCompose(_ -> broker.thread().inBatches(unread, 1, needed -> read(sequence, needed)));
    }

    @Override
    public CompletableFuture<?> visitManifest(BackupManifest manifest) {
        return CompletableFuture.completedFuture(null);
    }

    /** The cursor must not pass a partition that was skipped. */
    private CompletableFuture<Void> requireListed() {
        return walk.unlisted().values().stream()
                .findFirst()
                .map(Futures::<Void>failed)
                .orElse(CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> read(long sequence, NeededObject needed) {
        long sizeBytes = needed.object().getSizeBytes();
        long rate = broker.config().get(BackupKeys.SCRUB_BYTES_PER_SECOND);
        long startNanos = broker.clock().nanos();
        return broker.store(ObjectStorage.Pool.SCRUB, store -> StoredObjects.isIntact(store, needed.object()))
                .thenCompose(isIntact -> {
                    scope.onChecked().accept(sizeBytes);
                    if (!isIntact) {
                        suspects.add(needed.key());
                    }
                    long pauseMs = (sizeBytes + REQUEST_BYTES) * 1_000 / rate - broker.millisSince(startNanos);
                    return pause(Math.max(0, pauseMs));
                })
                .thenCompose(_ -> {
                    cursor = position(sequence, needed);
                    if (broker.millisSince(checkpointNanos) < CHECKPOINT_MS) {
                        return CompletableFuture.completedFuture(null);
                    }
                    checkpointNanos = broker.clock().nanos();
                    return checkpoint.apply(cursor).thenAccept(_ -> {});
                });
    }

    /** Also waits until the suspects are in the metadata log, since a successor would not read them again. */
    private CompletableFuture<Void> pause(long delayMs) {
        return broker.thread().delay(delayMs).thenCompose(_ -> {
            if (!scope.isWanted().getAsBoolean()) {
                return Futures.failed(Failures.noLeader("this broker no longer runs this scrub"));
            }
            return suspects.isEmpty() ? CompletableFuture.completedFuture(null) : pause(SUSPECTS_PAUSE_MS);
        });
    }

    private static ScrubCursor position(long sequence, NeededObject needed) {
        return position(sequence, ObjectKeys.partitionOf(needed.key()), needed.key());
    }

    static ScrubCursor position(long sequence, String partition, String key) {
        return ScrubCursor.newBuilder()
                .setSequence(sequence)
                .setPartition(partition)
                .setKey(key)
                .build();
    }
}
