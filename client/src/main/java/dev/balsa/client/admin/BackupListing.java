package dev.balsa.client.admin;

import java.util.List;

/**
 * The backups in an object store.
 *
 * @param backups of all clusters that use the store, newest first
 * @param problems the manifests that cannot be read
 */
public record BackupListing(List<BackupDescription> backups, List<ObjectProblem> problems) {
    public BackupListing {
        backups = List.copyOf(backups);
        problems = List.copyOf(problems);
    }
}
