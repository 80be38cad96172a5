package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStore.Lock;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.BackupProtection;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Locks the objects of a new backup for as long as S3 Object Lock has locked its table of contents. The bucket's
 * default retention counts from each upload, so shared objects would otherwise lose their locks first. All times come
 * from the server, because a lock that a wrong clock has set cannot be shortened. Control thread only, and for one use.
 */
final class BackupLocks implements StoreWalk.Visitor {
    /** By so much the lock of an object that the backup has uploaded itself may be shorter. */
    private static final Duration UPLOAD_TIME = Duration.ofMinutes(30);

    /** Added to an extension, so that frequent backups extend an object once a day and not each time. */
    private static final Duration MARGIN = Duration.ofDays(1);

    private static final int WIDTH = 2;

    private final BackupDependencies broker;
    private final BackupManifest manifest;
    private final Predicate<String> isIntact;
    private final BooleanSupplier isWanted;
    private final Runnable onChecked;
    private Lock wanted = new Lock(Instant.EPOCH, false);
    private Instant earliest = Instant.MAX;

    /** Why the store has rejected a request to read or extend a lock. */
    private final AtomicReference<Optional<String>> rejection = new AtomicReference<>(Optional.empty());

    /**
     * @param isIntact false for the keys of objects that were found missing or corrupt
     * @param isWanted ends the work once it is false
     */
    BackupLocks(
            BackupDependencies broker,
            BackupManifest manifest,
            Predicate<String> isIntact,
            BooleanSupplier isWanted,
            Runnable onChecked) {
        this.broker = broker;
        this.manifest = manifest;
        this.isIntact = isIntact;
        this.isWanted = isWanted;
        this.onChecked = onChecked;
    }

    /** Returns the protection of a backup in this store, which may be a copy with other locks. Blocks. */
    static BackupProtection describe(ObjectStore store, BackupManifest manifest) throws IOException {
        BackupProtection.Builder protection = manifest.getProtection().toBuilder();
        if (protection.getUntilMs() == 0) {
            return protection.build();
        }
        String manifestKey = new ObjectKeys(manifest.getBackup().getClusterId())
                .manifest(manifest.getBackup().getBackupId());
        for (String key : List.of(manifestKey, manifest.getContents().getKey())) {
            try {
                long untilMs = Math.max(
                        untilMs(store, key),
                        untilMs(store, ObjectKeys.otherCopy(key).orElse(key)));
                protection.setUntilMs(Math.min(protection.getUntilMs(), untilMs));
            } catch (ObjectStoreException e) {
                if (e.kind() != Kind.MISCONFIGURED) {
                    throw e;
                }
                return protection.clearUntilMs().setUnknown(true).build();
            }
        }
        return protection.build();
    }

    private static long untilMs(ObjectStore store, String key) throws IOException {
        try {
            return store.lock(key).map(lock -> lock.until().toEpochMilli()).orElse(0L);
        } catch (ObjectStoreException e) {
            if (e.kind() == Kind.NOT_FOUND) {
                return 0;
            }
            throw e;
        }
    }

    /** A rejection does not fail the backup, which is still better than none. */
    CompletableFuture<BackupProtection> extend() {
        return broker.store(ObjectStorage.Pool.BACKUP, store -> readContents(store))
                .thenCompose(lock -> {
                    if (lock.isEmpty()) {
                        return CompletableFuture.completedFuture(BackupProtection.newBuilder()
                                .setUnknown(rejection().isPresent())
                                .build());
                    }
                    wanted = lock.get();
                    return new StoreWalk(broker, this, WIDTH)
                            .backups(List.of(manifest))
                            .thenApply(_ -> BackupProtection.newBuilder()
                                    .setUntilMs(Collections.min(List.of(earliest, wanted.until()))
                                            .toEpochMilli())
                                    .setIncomplete(rejection().isPresent())
                                    .build());
                });
    }

    /** The check may have failed to repair one of the two copies. */
    private Optional<Lock> readContents(ObjectStore store) throws IOException {
        List<StoredObject> copies = StoredObjects.copies(manifest.getContents());
        return read(store, isIntact.test(copies.getFirst().getKey()) ? copies.getFirst() : copies.getLast());
    }

    /** The warning for the job, once {@link #extend} has ended. */
    Optional<String> warning() {
        return rejection().map(cause -> "Object Lock may not protect all objects of the backup: " + cause);
    }

    private Optional<String> rejection() {
        return Objects.requireNonNull(rejection.get());
    }

    @Override
    public boolean wants(long sequence, String partition) {
        return true;
    }

    @Override
    public boolean revisits(String partition) {
        return false;
    }

    @Override
    public CompletableFuture<?> visit(long sequence, List<NeededObject> objects, Set<String> shared) {
        Lock lock = wanted;
        return broker.thread()
                .inBatches(
                        objects,
                        WIDTH,
                        needed -> !isWanted.getAsBoolean()
                                ? Futures.failed(Failures.noLeader("this broker no longer runs the job"))
                                : broker.store(
                                                ObjectStorage.Pool.BACKUP,
                                                store -> isIntact.test(needed.key())
                                                        ? protect(store, needed.object(), lock)
                                                        : protectIfPresent(store, needed.object(), lock))
                                        .thenAccept(until -> {
                                            earliest = until.isBefore(earliest) ? until : earliest;
                                            onChecked.run();
                                        }));
    }

    @Override
    public CompletableFuture<?> visitManifest(BackupManifest visited) {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns until when the object is locked. Blocks. */
    private Instant protect(ObjectStore store, StoredObject object, Lock lock) throws IOException {
        Optional<Lock> current = read(store, object);
        Instant until = current.map(Lock::until).orElse(Instant.EPOCH);
        boolean isCompliance = current.map(Lock::isCompliance).orElse(lock.isCompliance());
        boolean isOwn = object.getKey()
                .startsWith(
                        broker.objects().keys().backupData(manifest.getBackup().getBackupId()));
        if (!until.isBefore(lock.until().minus(isOwn ? UPLOAD_TIME : Duration.ZERO))
                && (isCompliance || !lock.isCompliance())) {
            return until;
        }
        StoredObjects.requirePresent(store, object);
        if (isCompliance != lock.isCompliance()) {
            // The mode of a lock cannot be changed, and SeaweedFS 4.18 gives a copy the lock of its source.
            store.put(object.getKey(), object.getSizeBytes(), () -> StoredObjects.open(store, object));
            return read(store, object).map(Lock::until).orElse(Instant.EPOCH);
        }
        return rejection().isPresent() ? until : extend(store, object, lock).orElse(until);
    }

    /** The index of a lost segment counts as corrupt, but is needed again if the segment is repaired. Blocks. */
    private Instant protectIfPresent(ObjectStore store, StoredObject object, Lock lock) throws IOException {
        try {
            // A lock of another mode needs a copy of the object, which its corruption would prevent.
            boolean needsCopy = read(store, object)
                    .filter(current -> current.isCompliance() != lock.isCompliance())
                    .isPresent();
            return needsCopy ? Instant.MAX : protect(store, object, lock);
        } catch (ObjectStoreException e) {
            if (e.isMissingOrCorrupt()) {
                return Instant.MAX;
            }
            throw e;
        }
    }

    private Optional<Instant> extend(ObjectStore store, StoredObject object, Lock lock) throws IOException {
        Instant until = lock.until().plus(MARGIN).truncatedTo(ChronoUnit.SECONDS);
        try {
            store.setLock(object.getKey(), new Lock(until, lock.isCompliance()));
            return Optional.of(until);
        } catch (ObjectStoreException e) {
            return reject(e);
        }
    }

    private Optional<Lock> read(ObjectStore store, StoredObject object) throws IOException {
        try {
            return store.lock(object.getKey());
        } catch (ObjectStoreException e) {
            return reject(e);
        }
    }

    private <T> Optional<T> reject(ObjectStoreException e) throws ObjectStoreException {
        if (e.kind() != Kind.MISCONFIGURED) {
            throw e;
        }
        rejection.set(Optional.of(String.valueOf(e.getMessage())));
        return Optional.empty();
    }
}
