package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.proto.internal.v1.BackupManifest;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Removes the manifests of deleted backups, on the active controller. A deletion is committed first, so that nothing
 * starts to use the backup, and is undone if the store rejects it. Futures complete on the control thread.
 */
record BackupRemoval(BackupDependencies broker) {
    private record Rejection(BackupManifest manifest, ObjectStoreException cause) {}

    /** Fails unless the cluster may delete and the store lets it. Call it before a deletion is committed. */
    CompletableFuture<Void> requirePermitted(String backupId) {
        return new StoreOwnership(broker)
                .requireMayDelete()
                .thenCompose(_ -> broker.store(ObjectStorage.Pool.CONTROL, store -> {
                    try {
                        store.delete(ObjectKeys.probeBeside(key(backupId)));
                        return true;
                    } catch (ObjectStoreException e) {
                        throw e.kind() == Kind.MISCONFIGURED ? rejected(backupId, e) : e;
                    }
                }))
                .thenAccept(_ -> {});
    }

    /** Does nothing unless the metadata has the backup as {@linkplain BackupState#isUnwanted unwanted}. */
    CompletableFuture<Void> remove(String backupId) {
        return new StoreOwnership(broker).requireMayDelete().thenCompose(image -> {
            if (!image.backups().isUnwanted(backupId)) {
                // A concurrent removal has ended the deletion, one way or the other.
                return image.backups().backup(backupId).isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : Futures.failed(
                                Failures.noLeader("the deletion of backup " + backupId + " was undone; retry"));
            }
            return broker.store(ObjectStorage.Pool.CONTROL, store -> deleteManifest(store, backupId))
                    .thenCompose(rejection -> rejection
                            .map(this::undo)
                            .orElseGet(() -> commit(now -> now.backups().withRemoved(backupId))));
        });
    }

    private Optional<Rejection> deleteManifest(ObjectStore store, String backupId) throws IOException {
        try {
            StoredObjects.deleteManifest(store, key(backupId));
            return Optional.empty();
        } catch (ObjectStoreException rejection) {
            if (rejection.kind() != Kind.MISCONFIGURED) {
                throw rejection;
            }
            try {
                return Optional.of(new Rejection(StoredObjects.readManifest(store, key(backupId)), rejection));
            } catch (ObjectStoreException e) {
                if (e.kind() == Kind.NOT_FOUND) {
                    return Optional.empty();
                }
                throw rejection;
            }
        }
    }

    private CompletableFuture<Void> undo(Rejection rejection) {
        String backupId = rejection.manifest.getBackup().getBackupId();
        return commit(image -> image.backups().withRejected(rejection.manifest)).thenCompose(_ -> {
            // The store may have accepted the deletion of the second copy.
            broker.objects().suspect(ObjectKeys.otherCopy(key(backupId)).orElseThrow());
            return Futures.failed(ObjectStoreFailures.of(rejected(backupId, rejection.cause)));
        });
    }

    private static ObjectStoreException rejected(String backupId, ObjectStoreException cause) {
        return new ObjectStoreException(
                Kind.MISCONFIGURED, "backup " + backupId + " was not deleted: " + cause.getMessage(), cause);
    }

    private CompletableFuture<Void> commit(ControllerCommand.BackupChange change) {
        return broker.submit(new ControllerCommand.ChangeBackups(change));
    }

    private String key(String backupId) {
        return broker.objects().keys().manifest(backupId);
    }
}
