package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.MirrorLoad;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.Topics;
import dev.balsa.chaos.workload.WorkloadContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The workloads of a seed's features. To add one, implement {@link Workload} and list it in {@link #of}.
 *
 * @param all in the order of their checks: first those that read the cluster, then those that need it at rest
 */
record Workloads(RecordWorkload records, List<Workload> all) {
    private static final int IDLE_PARTITIONS = 6;

    /**
     * @param backups null unless the seed takes backups
     * @param admin whose waits for health suspend the moves. A cluster is not healthy while a new replica catches up,
     *     so continuous moves can keep it from ever being so.
     */
    static Workloads of(SimulatedCluster cluster, @Nullable BackupLoad backups, SimulatedAdmin admin) {
        BooleanSupplier suspendsMoves = admin::hasWaitedLong;
        Topics topics = topics(cluster);
        RecordWorkload records = new RecordWorkload(cluster, topics, suspendsMoves);
        RetentionWorkload retention =
                RetentionWorkload.isIn(cluster.features()) ? new RetentionWorkload(cluster) : null;
        QueueWorkload queues = cluster.has(Feature.QUEUES) ? new QueueWorkload(cluster, topics.queues()) : null;
        List<Workload> all = new ArrayList<>(List.of(records));
        if (cluster.has(Feature.KAFKA)) {
            // It waits for its clients before the other workload stops them.
            all.addFirst(new KafkaWorkload(cluster, records));
        }
        if (cluster.has(Feature.RELOCATIONS)) {
            all.add(new RelocationWorkload(cluster, admin::isWaiting));
        }
        if (cluster.has(Feature.MEMBERSHIP)) {
            all.add(new MembershipWorkload(cluster, suspendsMoves));
        }
        if (cluster.has(Feature.CLASSIC_GROUPS)) {
            all.add(new ClassicGroupWorkload(cluster));
            all.add(new MixedGroupWorkload(cluster));
        }
        if (cluster.has(Feature.CLASSIC_GROUPS) && queues != null) {
            all.add(new ShareGroupWorkload(cluster));
        }
        if (retention != null) {
            all.add(retention);
        }
        if (cluster.has(Feature.TIERING)) {
            all.add(new TieringWorkload(cluster, backups));
        }
        if (cluster.has(Feature.COMPACTION)) {
            all.add(new CompactionWorkload(cluster, topics.compaction()));
        }
        if (queues != null) {
            all.add(queues);
        }
        if (cluster.has(Feature.SHORT_EXPIRY)) {
            all.add(new ShortExpiryWorkload(cluster));
        }
        if (cluster.has(Feature.MIRROR)) {
            all.add(new MirrorWorkload(cluster, backups));
        }
        if (cluster.has(Feature.OVERLOAD)) {
            all.add(new OverloadWorkload(cluster));
        }
        if (cluster.has(Feature.PARTIAL_PARTITION)) {
            all.add(new PartialPartitionCheck(cluster));
        }
        if (cluster.has(Feature.TIERING) || backups != null) {
            all.add(new StoreWorkload(cluster));
        }
        if (cluster.has(Feature.IDLE) || queues != null) {
            all.add(new QuiescenceCheck(cluster, topics.queues()));
        }
        if (backups != null) {
            addSources(backups, cluster, topics, retention);
            all.add(new BackupWorkload(cluster, backups, queues, List.copyOf(all)));
        }
        all.add(new BrokerChecks(cluster));
        if (cluster.has(Feature.COMPACTION) || retention != null || queues != null) {
            cluster.addOptions(CompactionLoad.BROKER_OPTIONS);
        }
        return new Workloads(records, List.copyOf(all));
    }

    private static Topics topics(SimulatedCluster cluster) {
        WorkloadContext main = cluster.main();
        QueueLoad queues = QueueWorkload.draw(cluster);
        List<WorkloadContext> moved = new ArrayList<>(List.of(main));
        if (RetentionWorkload.isIn(cluster.features())) {
            RetentionWorkload.TOPICS.forEach(name -> moved.add(main.withTopic(name, 1)));
        }
        if (cluster.has(Feature.TIERING)) {
            moved.add(main.withTopic(TieringWorkload.TOPIC, 1));
        }
        if (cluster.has(Feature.QUEUES)) {
            moved.add(queues.jobs());
        }
        if (cluster.has(Feature.SHORT_EXPIRY)) {
            moved.add(main.withTopic(ShortExpiryWorkload.TOPIC, 1));
        }
        if (cluster.has(Feature.MIRROR)) {
            moved.addAll(List.of(MirrorLoad.input(main), MirrorLoad.table(main)));
        }
        // No more members than partitions, so that a rejoining member takes a partition from another, which then sends
        // stale commits.
        var group = new Topics.Group(main.group(), main.partitions().size(), /* sessionMs= */ 3_000);
        return new Topics(
                main,
                main.withTopic(main.topic() + "-idle", IDLE_PARTITIONS),
                moved,
                new CompactionLoad(main, cluster.clocks()::boundMs),
                queues,
                group);
    }

    /** Names the topics, besides the main one, whose restores are compared with their originals. */
    private static void addSources(
            BackupLoad backups, SimulatedCluster cluster, Topics topics, @Nullable RetentionWorkload retention) {
        if (cluster.has(Feature.IDLE)) {
            backups.add(topics.idle(), false);
        }
        if (retention != null) {
            RetentionWorkload.TOPICS.forEach(
                    name -> backups.addExpiring(topics.main().withTopic(name, 1), retention.mayBeCompacted(name)));
        }
        if (cluster.has(Feature.COMPACTION)) {
            backups.add(topics.compaction());
        }
        if (cluster.has(Feature.QUEUES)) {
            backups.addExpiring(topics.queues().jobs(), topics.queues().isCompacted());
        }
    }
}
