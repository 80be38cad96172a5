package dev.balsa.client.admin;

import java.util.List;

/**
 * The backups in an object store.
 *
 * @param backups those of this cluster, newest first, and then those of other clusters, newest first
 * @param problems the manifests that cannot be read
 * @param clusterId of this cluster
 */
public record BackupListing(List<BackupDescription> backups, List<ObjectProblem> problems, String clusterId) {
    public BackupListing {
        backups = List.copyOf(backups);
        problems = List.copyOf(problems);
    }
}
