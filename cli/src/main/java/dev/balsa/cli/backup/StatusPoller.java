package dev.balsa.cli.backup;

import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BackupStatus;
import java.util.Optional;
import java.util.function.Supplier;

/** Reads the status of backups. Jobs and scrubs outlast an outage of the cluster, so their watchers do too. */
final class StatusPoller {
    private final Supplier<BackupStatus> cluster;
    private Optional<BalsaException> outage = Optional.empty();

    StatusPoller(Supplier<BackupStatus> cluster) {
        this.cluster = cluster;
    }

    /** Returns nothing while the cluster is unavailable. */
    Optional<BackupStatus> poll() {
        try {
            outage = Optional.empty();
            return Optional.of(cluster.get());
        } catch (BalsaException e) {
            if (!e.isRetriable()) {
                throw e;
            }
            outage = Optional.of(e);
            return Optional.empty();
        }
    }

    /** Returns why the last poll has failed, or else the given progress. */
    String outageOr(String progress) {
        return outage.map(e -> "waiting for the cluster: " + e.getMessage()).orElse(progress);
    }
}
