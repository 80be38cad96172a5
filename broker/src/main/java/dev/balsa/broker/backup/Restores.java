package dev.balsa.broker.backup;

import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import java.util.concurrent.CompletableFuture;

/** Restores backups into this cluster. */
public interface Restores {
    /**
     * Checks a restore without changing anything, and returns the command that starts it. Thread-safe.
     *
     * @param job has the request and the manifest of the backup
     */
    CompletableFuture<ControllerCommand> prepare(StoredBackupJob job, MetadataImage image);

    JobRunner runner(RunningJob job);
}
