package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.metadata.BackupSchedule;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.time.ClusterClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Observes this broker's use of the object store, without waiting for it. Thread-safe. */
public record ObjectStoreMonitor(
        ObjectStorage objects,
        MetadataSource metadata,
        Replicas replicas,
        BrokerConfig config,
        ClusterClock clock,
        Supplier<String> collectorFailure) {
    public BrokerReport.Store report() {
        MetadataImage image = metadata.image();
        long intervalMs = BackupSchedule.of(image, config).intervalMs();
        boolean isNeeded = intervalMs > 0
                || !collectorFailure.get().isEmpty()
                || image.hasTieredTopics()
                || image.backups().latestBackup().isPresent()
                || image.backups().running().isPresent();
        // A replica that has lost its state cannot tell whether its missing records are tiered, so it reports them
        // here.
        List<String> corrupt = replicas.all().stream()
                .map(PartitionReplica::corruptObject)
                .filter(message -> !message.isEmpty())
                .toList();
        if (!isNeeded) {
            return corrupt.isEmpty()
                    ? BrokerReport.Store.NORMAL
                    : new BrokerReport.Store("", corrupt.size(), corrupt.getFirst(), false, "");
        }
        return new BrokerReport.Store(
                objects.url().isEmpty()
                        ? "it has none; set object.store.url and restart it"
                        : objects.stats().failure(),
                corrupt.size(),
                corrupt.isEmpty() ? "" : corrupt.getFirst(),
                backups().isOverdue(intervalMs, clock.now().estimateMs()),
                collectorFailure.get());
    }

    public BackupHealth backups() {
        return new BackupHealth(metadata.image().backups());
    }

    /** Returns the time since the cut of the newest backup, if there is one. */
    public Optional<Duration> backupAge() {
        return metadata.image()
                .backups()
                .latestBackup()
                .map(backup -> Duration.ofMillis(Math.max(0, clock.now().estimateMs() - backup.getCutTimeMs())));
    }

    /** Returns the status of the partitions that this broker leads; nothing if no topic is tiered. */
    public List<TieringStatus> leaders() {
        return !metadata.image().hasTieredTopics()
                ? List.of()
                : replicas.all().stream()
                        .filter(replica -> replica.view().leads())
                        .map(PartitionReplica::tiering)
                        .toList();
    }
}
