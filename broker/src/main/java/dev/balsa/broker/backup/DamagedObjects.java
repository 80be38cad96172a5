package dev.balsa.broker.backup;

import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks again what a verification has found. Blocking. */
final class DamagedObjects {
    private DamagedObjects() {}

    /** Returns those of the objects that the backup needs and that are still missing or corrupt. */
    static List<StoredObject> remaining(ObjectStore store, BackupManifest backup, List<StoredObject> objects)
            throws IOException {
        Set<StoredObject> needed = needed(store, backup, objects);
        List<StoredObject> remaining = new ArrayList<>();
        for (StoredObject object : objects) {
            if (needed.contains(object) && !StoredObjects.isIntact(store, object)) {
                remaining.add(object);
            }
        }
        return remaining;
    }

    /** Reads only the partitions of the candidates. If the backup cannot be read, it may need them all. */
    private static Set<StoredObject> needed(ObjectStore store, BackupManifest backup, List<StoredObject> candidates)
            throws IOException {
        List<String> partitions =
                candidates.stream().map(DamagedObjects::partition).toList();
        try {
            BackupContents contents = StoredObjects.read(store, backup.getContents(), BackupContents.parser());
            Set<StoredObject> needed = new HashSet<>(BackupRunner.clusterObjects(backup.getContents(), contents));
            for (PartitionBackupSummary summary : BackupRunner.partitions(contents)) {
                if (partitions.contains(partition(summary.getDescription()))) {
                    needed.addAll(StoredObjects.read(store, summary.getDescription(), PartitionBackup.parser())
                            .getObjectsList());
                }
            }
            return needed;
        } catch (ObjectStoreException e) {
            return switch (e.kind()) {
                case NOT_FOUND, CORRUPT -> Set.copyOf(candidates);
                case UNAVAILABLE, MISCONFIGURED -> throw e;
            };
        }
    }

    /** The keys of a partition's objects end with {@code <topic id>/<partition>/<name>}. */
    private static String partition(StoredObject object) {
        return object.getKey().replaceFirst(".*/([^/]+/[^/]+)/[^/]+", "$1");
    }
}
