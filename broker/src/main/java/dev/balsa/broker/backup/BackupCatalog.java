package dev.balsa.broker.backup;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.ObjectProblem;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The manifests in the object store. Thread-safe; futures complete on the control thread. */
record BackupCatalog(BackupDependencies broker) {
    private static final int CONCURRENT_READS = 4;

    /**
     * @param backups newest first, if they are of one cluster
     * @param leftovers the ids of deleted backups whose manifests exist
     */
    record Listing(List<BackupManifest> backups, List<ObjectProblem> problems, List<String> leftovers) {
        Optional<BackupManifest> find(String backupId) {
            return backups.stream()
                    .filter(manifest -> manifest.getBackup().getBackupId().equals(backupId))
                    .findFirst();
        }

        /** Whether the manifest of the last completed backup is among the problems. */
        boolean isLastUnreadable(BackupState state) {
            return state.jobs().stream()
                    .filter(job ->
                            !job.hasRestore() && job.getJob().getState() == BackupJobState.BACKUP_JOB_STATE_COMPLETE)
                    .map(job -> job.getJob().getBackupId())
                    .filter(id -> !state.deleted().contains(id))
                    .limit(1)
                    .anyMatch(id -> problems.stream().anyMatch(problem -> id.equals(backupId(problem.getKey()))));
        }

        Optional<BackupManifest> newest(BackupState state) {
            return backups.stream()
                    .filter(manifest ->
                            !state.deleted().contains(manifest.getBackup().getBackupId()))
                    .findFirst();
        }
    }

    CompletableFuture<Listing> listAll() {
        return list(ObjectKeys.MANIFESTS);
    }

    CompletableFuture<Listing> listOwn() {
        return list(ObjectKeys.MANIFESTS + broker.clusterId() + "/");
    }

    CompletableFuture<List<String>> keys() {
        return broker.store(ObjectStorage.Pool.CONTROL, StoredObjects::manifestKeys);
    }

    /** Returns the key of the manifest, whichever cluster wrote it, or fails with {@code BACKUP_NOT_FOUND}. */
    CompletableFuture<String> locate(String backupId) {
        return keys().thenCompose(keys -> keys.stream()
                .filter(key -> backupId(key).equals(backupId) && !isDeleted(key))
                .findFirst()
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> Futures.failed(Failure.of(
                        ErrorReason.BACKUP_NOT_FOUND,
                        broker.objects().url() + " has no complete backup " + backupId
                                + "; see `balsa backup list`"))));
    }

    CompletableFuture<BackupManifest> read(String key) {
        return broker.store(ObjectStorage.Pool.CONTROL, store -> StoredObjects.readManifest(store, key));
    }

    CompletableFuture<List<StoredObject>> stillDamaged(Listing own, BackupState state) {
        List<StoredObject> found = state.damaged();
        if (own.isLastUnreadable(state)) {
            // It may be the newest backup again after the next listing.
            return CompletableFuture.completedFuture(found);
        }
        Optional<BackupManifest> newest = own.newest(state);
        return newest.isEmpty() || found.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : broker.store(
                        ObjectStorage.Pool.BACKUP, store -> DamagedObjects.remaining(store, newest.get(), found));
    }

    CompletableFuture<String> publish(BackupManifest manifest) {
        String key = broker.objects().keys().manifest(manifest.getBackup().getBackupId());
        return broker.store(ObjectStorage.Pool.CONTROL, store -> {
            StoredObjects.verify(store, manifest.getContents());
            StoredObjects.writeManifest(store, key, manifest);
            return key;
        });
    }

    /** The deletion must be committed in the metadata log. */
    CompletableFuture<String> remove(String backupId) {
        String key = broker.objects().keys().manifest(backupId);
        return new StoreOwnership(broker)
                .requireMayDelete()
                .thenCompose(_ -> broker.store(ObjectStorage.Pool.CONTROL, store -> {
                    store.delete(key);
                    return key;
                }));
    }

    /** @throws ObjectStoreException the given one, if it says nothing about the object */
    static ObjectProblem problem(String key, ObjectStoreException e) throws ObjectStoreException {
        return switch (e.kind()) {
            case NOT_FOUND, CORRUPT ->
                ObjectProblem.newBuilder()
                        .setKey(key)
                        .setProblem(String.valueOf(e.getMessage()))
                        .build();
            case UNAVAILABLE, MISCONFIGURED -> throw e;
        };
    }

    private CompletableFuture<Listing> list(String prefix) {
        return keys().thenApply(keys ->
                        keys.stream().filter(key -> key.startsWith(prefix)).toList())
                .thenCompose(keys -> broker.thread()
                        .inBatches(
                                keys,
                                CONCURRENT_READS,
                                key -> broker.store(ObjectStorage.Pool.CONTROL, store -> listOne(store, key))))
                .thenApply(parts -> new Listing(
                        parts.stream()
                                .flatMap(part -> part.backups.stream())
                                .sorted(Comparator.comparingLong(BackupManifest::getSequence)
                                        .reversed())
                                .toList(),
                        parts.stream().flatMap(part -> part.problems.stream()).toList(),
                        parts.stream().flatMap(part -> part.leftovers.stream()).toList()));
    }

    private Listing listOne(ObjectStore store, String key) throws IOException {
        if (isDeleted(key)) {
            return new Listing(List.of(), List.of(), List.of(backupId(key)));
        }
        try {
            BackupManifest manifest = StoredObjects.readManifest(store, key);
            Backup backup = manifest.getBackup();
            if (!key.equals(new ObjectKeys(backup.getClusterId()).manifest(backup.getBackupId()))) {
                throw new ObjectStoreException(
                        ObjectStoreException.Kind.CORRUPT,
                        "it is a copy of the manifest of backup " + backup.getBackupId());
            }
            return new Listing(List.of(manifest), List.of(), List.of());
        } catch (ObjectStoreException e) {
            boolean isGone = e.kind() == ObjectStoreException.Kind.NOT_FOUND;
            return new Listing(List.of(), isGone ? List.of() : List.of(problem(key, e)), List.of());
        }
    }

    private boolean isDeleted(String key) {
        return broker.metadata().image().backups().deleted().contains(backupId(key));
    }

    private static String backupId(String key) {
        return key.substring(key.lastIndexOf('/') + 1, key.lastIndexOf('.'));
    }
}
