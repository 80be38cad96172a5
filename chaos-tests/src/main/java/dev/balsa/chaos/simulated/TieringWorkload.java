package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.WorkloadContext;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The workloads that only tiered topics have. The other workloads' topics are tiered as well. */
final class TieringWorkload implements Workload {
    static final String TOPIC = "archive";

    private final SimulatedCluster cluster;
    private final RetentionOracle oracle;
    private final @Nullable BackupLoad backups;
    private final Clients writers;
    private final Clients others;
    private @Nullable Supplier<RetentionScanner> scanner;
    private @Nullable Supplier<ArchiveAdmin> admin;

    /** @param backups null unless the seed takes backups */
    TieringWorkload(SimulatedCluster cluster, @Nullable BackupLoad backups) {
        this.backups = backups;
        this.cluster = cluster;
        this.oracle = RetentionOracle.of(TOPIC, cluster);
        this.writers = new Clients(cluster.context());
        this.others = new Clients(cluster.context());
        if (backups != null) {
            backups.add(new BackupLoad.Source(cluster.main().withTopic(TOPIC, 1), false, oracle::discardableOffset));
        }
    }

    @Override
    public void setUp() {
        cluster.createTopic(cluster.main().withTopic(TOPIC, 1), cluster.topicConfigs());
    }

    @Override
    public void start() {
        WorkloadContext main = cluster.main();
        scanner = others.start(process -> new RetentionScanner(process, main, oracle), 300, 2_500);
        admin = others.start(process -> new ArchiveAdmin(process, cluster, oracle, backups), 1, 1);
        writers.start(process -> new RetentionWriter(process, main, oracle), 1, 800);
        if (cluster.has(Feature.TOPIC_CHURN)) {
            writers.start(process -> new TieredChurn(process, main), 1, 800);
        }
    }

    @Override
    public void afterRollback() {
        writers.restart();
        others.restart();
    }

    @Override
    public void stop() {
        writers.stop();
        Objects.requireNonNull(admin).get().finish();
    }

    @Override
    public void check() {
        long beganMs = cluster.world().nowMs();
        cluster.waiter()
                .until(
                        Invariant.LIVENESS,
                        () -> Objects.requireNonNull(admin).get().isFinished()
                                && Objects.requireNonNull(scanner).get().hasScannedSince(beganMs),
                        () -> TOPIC + " is not readable");
        others.stop();
    }
}
