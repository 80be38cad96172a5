package dev.balsa.broker.backup;

import dev.balsa.broker.cluster.health.ObjectStoreHealth;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.metadata.MetadataImage;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reports orphaned objects, and why the garbage collector or the scrub keeps failing on this broker. */
public record StoreMaintenanceHealth(
        BackupDependencies broker, GarbageCollector collector, StoreScrubber scrubber, OrphanedObjects orphans)
        implements ObjectStoreHealth.User {
    static final String OBJECTS_NOT_DELETED = "OBJECTS_NOT_DELETED";

    @Override
    public boolean needsStore() {
        MetadataImage image = broker.metadata().image();
        return BackupSchedule.of(image, broker.config()).intervalMs() > 0
                || collector.problem().isPresent()
                || image.backups().latestBackup().isPresent()
                || image.backups().running().isPresent();
    }

    @Override
    public List<Problem> checkWhileStoreWorks() {
        Optional<Problem> rejected = broker.objects()
                .stats()
                .rejectedDeletion()
                .map(rejection -> BackupHealth.warning(
                        OBJECTS_NOT_DELETED, "the object store rejects deletions: " + rejection.message()));
        return Stream.of(collector.problem().or(() -> rejected), scrubber.problem(), orphans.problem())
                .flatMap(Optional::stream)
                .toList();
    }
}
