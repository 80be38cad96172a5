package dev.balsa.chaos.simulated;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.BackupOperator;
import dev.balsa.chaos.workload.TopicChurn;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the backup workload in a simulated cluster. */
final class BackupWorkload implements Workload {
    /** The metadata that a restore must reproduce. */
    private record Settings(SecurityImage security, Map<String, Map<String, String>> topics) {
        static Settings of(MetadataImage image) {
            Map<String, Map<String, String>> topics = new TreeMap<>();
            image.topics().values().stream()
                    .filter(topic -> !topic.name().startsWith("__") && !TopicChurn.owns(topic.name()))
                    .forEach(topic ->
                            topics.put(topic.name() + "/" + topic.partitions().size(), backedUp(topic.configs())));
            return new Settings(image.security(), topics);
        }

        /** A backup omits the throttle of a move, which names brokers of the original. */
        private static Map<String, String> backedUp(Map<String, String> configs) {
            Map<String, String> kept = new TreeMap<>(configs);
            kept.remove(TopicOption.LEADER_REPLICATION_THROTTLED_REPLICAS.key());
            return kept;
        }
    }

    private final SimulatedCluster cluster;
    private final BackupLoad load;
    private final @Nullable QueueWorkload queues;
    private final List<Workload> others;
    private final Clients clients;
    private final PruningOracle pruning;
    private @Nullable Supplier<BackupOperator> operator;

    /** By backup id, the settings that the cluster had while it ran. */
    private final Map<String, Set<Settings>> settings = new HashMap<>();

    BackupWorkload(SimulatedCluster cluster, BackupLoad load, @Nullable QueueWorkload queues, List<Workload> others) {
        this.cluster = cluster;
        this.load = load;
        this.queues = queues;
        this.others = others;
        this.clients = new Clients(cluster.context());
        this.pruning = new PruningOracle(cluster.machines().getFirst().store().bucket(), load::isDeleted);
        load.setReturned(cluster.machines().getFirst().store().bucket()::hasReturned);
        cluster.machines().forEach(machine -> machine.watchImages(this::onImage));
    }

    private void onImage(MetadataImage image) {
        image.backups()
                .running()
                .ifPresent(job -> settings.computeIfAbsent(job.getJob().getBackupId(), _ -> new HashSet<>())
                        .add(Settings.of(image)));
        image.backups().scrub().getFindingsList().forEach(finding -> load.onMarkedCorrupt(finding.getKey()));
        pruning.onImage(image);
    }

    private BackupOperator operator() {
        return Objects.requireNonNull(operator).get();
    }

    @Override
    public void start() {
        operator = clients.start(process -> new BackupOperator(process, load), 1, 8);
        load.racers().forEach(racer -> clients.start(racer, 1, 8));
    }

    @Override
    public void afterRollback() {
        clients.restart();
    }

    @Override
    public void settle() {
        operator().finish();
    }

    /** Waits for the operator's last round. */
    @Override
    public void stop() {
        cluster.waiter().until(Invariant.BACKUP_JOBS, operator()::isDone, operator()::obstacle);
        clients.stop();
    }

    /** Restores any of the backups into a new cluster. */
    @Override
    public void check() {
        if (!cluster.has(Feature.CLUSTER_RESTORE)) {
            return;
        }
        String backupId =
                cluster.world().random("restored-backup").pick(operator().backupIds());
        Settings restored = Settings.of(
                new RestoredCluster(cluster.context(), cluster.machines().getFirst(), load)
                        .restore(backupId, queues, others));
        if (!settings.getOrDefault(backupId, Set.of()).contains(restored)) {
            throw Invariant.CLUSTER_RESTORE.violation(
                    "The restore has " + restored + ", not one of " + settings.get(backupId));
        }
    }
}
