package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.BackupOperator;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.v1.Backup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks that the schedule never deletes the last backup that can be restored. Corruption counts only if it is older
 * than the expiry of the deleted backup, since later corruption may have followed the cluster's check.
 */
final class PruningOracle {
    private final Bucket bucket;
    private final Predicate<String> isDeletedByOperator;

    /** By the id of a backup, those that were corrupt when it was completed. */
    private final Map<String, Set<String>> corruptAtCompletion = new HashMap<>();

    private MetadataImage last = MetadataImage.EMPTY;

    PruningOracle(Bucket bucket, Predicate<String> isDeletedByOperator) {
        this.bucket = bucket;
        this.isDeletedByOperator = isDeletedByOperator;
    }

    void onImage(MetadataImage image) {
        if (image.version() <= last.version()) {
            return;
        }
        List<String> before = ids(last, _ -> true);
        List<String> scheduled = ids(last, Backup::getScheduled);
        List<String> after = ids(image, _ -> true);
        last = image;
        after.forEach(id -> corruptAtCompletion.computeIfAbsent(
                id, _ -> after.stream().filter(this::hasLoss).collect(Collectors.toSet())));
        List<String> deleted =
                before.stream().filter(image.backups().deleted()::contains).toList();
        if (deleted.stream().anyMatch(isDeletedByOperator)) {
            return;
        }
        for (String id : deleted) {
            int expiredBy = scheduled.indexOf(id) - BackupOperator.KEEP;
            Set<String> corrupt =
                    expiredBy < 0 ? Set.of() : corruptAtCompletion.getOrDefault(scheduled.get(expiredBy), Set.of());
            bucket.coverage().count(Invariant.SCRUB);
            if (!bucket.keysOf(id).isEmpty()
                    && !hasLoss(id)
                    && after.stream().allMatch(other -> corrupt.contains(other) && hasLoss(other))) {
                throw Invariant.SCRUB.violation("The schedule deleted " + id + ", although " + after + " are corrupt");
            }
        }
    }

    private boolean hasLoss(String backupId) {
        return bucket.keysOf(backupId).stream().anyMatch(bucket::isLost);
    }

    /** Newest first. */
    private static List<String> ids(MetadataImage image, Predicate<Backup> filter) {
        return image.backups().backups().stream()
                .map(BackupManifest::getBackup)
                .filter(filter)
                .map(Backup::getBackupId)
                .toList();
    }
}
