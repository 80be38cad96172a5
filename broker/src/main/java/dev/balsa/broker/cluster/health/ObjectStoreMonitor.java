package dev.balsa.broker.cluster.health;

import dev.balsa.broker.backup.BackupFindings;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.metadata.BackupSchedule;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreStats;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.common.config.ConfigKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Observes this broker's use of the object store, without waiting for it. Thread-safe. */
public record ObjectStoreMonitor(
        ObjectStorage objects,
        MetadataSource metadata,
        Replicas replicas,
        BrokerConfig config,
        ClusterClock clock,
        Supplier<String> collectorFailure,
        Supplier<String> scrubFailure) {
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
        ObjectStoreStats stats = objects.stats();
        Optional<String> readFailure = readFailure(stats);
        String notDeleted = collectorFailure.get();
        return new BrokerReport.Store(
                isNeeded ? readFailure.orElse(stats.failure()) : "",
                /* readsWork= */ readFailure.isEmpty(),
                corrupt.size(),
                corrupt.isEmpty() ? "" : corrupt.getFirst(),
                backups().isOverdue(intervalMs, clock.now().estimateMs()),
                notDeleted.isEmpty()
                        ? stats.refusedDeletion()
                                .map(refusal -> "the object store refuses deletions: " + refusal.message())
                                .orElse("")
                        : notDeleted,
                scrubFailure.get(),
                options(image));
    }

    /** A probe that succeeds does not outweigh a consumer that is stuck. */
    private Optional<String> readFailure(ObjectStoreStats stats) {
        if (objects.url().isEmpty()) {
            return Optional.of("it has none; set object.store.url and restart it");
        }
        return replicas.all().stream()
                .map(PartitionReplica::failingRemoteRead)
                .filter(message -> !message.isEmpty())
                .findFirst()
                .or(() -> stats.readsFail() ? Optional.of(stats.failure()) : Optional.empty());
    }

    /** Omits those that a value in the metadata log overrides. */
    private Map<String, String> options(MetadataImage image) {
        Map<String, String> options = new TreeMap<>();
        for (ConfigKey<?> key : BrokerKeys.ALL) {
            if (key.name().startsWith("object.store.") || key.name().startsWith("backup.")) {
                Object value = config.get(key);
                options.put(key.name(), value instanceof Optional<?> _ ? config.text(key) : value.toString());
            }
        }
        image.configs(ConfigScope.CLUSTER).keySet().forEach(options::remove);
        return options;
    }

    public BackupFindings backups() {
        return new BackupFindings(metadata.image().backups());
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
