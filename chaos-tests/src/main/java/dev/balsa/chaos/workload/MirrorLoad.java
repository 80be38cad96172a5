package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.CompressionType;
import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Selection;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** The mirror workload of one seed: a source under load, its mirrors, a promotion, and the clients of the copy. */
public final class MirrorLoad {
    /** The partition whose leader faults may aim at. */
    public static final String TARGETED_PARTITION = SourceTraffic.INPUT + "-0";

    private static final String LOCAL_WORKERS = "local-workers";
    private static final int REPLICATION_FACTOR = 3;

    private final WorkloadContext context;
    private final Set<Feature> features;
    private final Randomness random;
    private final ModelCluster source;
    private final SourceTraffic traffic;
    private final MovedClients moved;
    private final CopyQueue queue;
    private final TaskProcess driver;
    private final TaskProcess nemesis;
    private final CopyAudit observer;
    private final boolean mayRollBack;
    private final boolean acceptsGaps;
    private final boolean isForced;
    private final CompletableFuture<Boolean> healed = new CompletableFuture<>();
    private MirrorOperator operator;
    private CopyAudit audit;

    /** @param processes starts a client process of the copy */
    public MirrorLoad(
            Supplier<TaskProcess> processes, WorkloadContext context, Set<Feature> features, Randomness random) {
        this.context = context;
        this.features = features;
        this.random = random;
        this.driver = processes.get();
        this.nemesis = processes.get();
        this.source = new ModelCluster(driver.scheduler()::nowMs);
        this.traffic = new SourceTraffic(source, random, features.contains(Feature.QUEUES));
        this.mayRollBack = features.contains(Feature.LOSSY_RECOVERY) || features.contains(Feature.UNWITNESSED_ROLLBACK);
        this.acceptsGaps = mayRollBack || random.chance(0.4);
        this.isForced = random.chance(0.5);
        this.operator = new MirrorOperator(
                new MirrorCommands(processes, source, settings(random, acceptsGaps, REPLICATION_FACTOR)),
                random,
                context.coverage());
        this.moved = new MovedClients(source, context.coverage());
        this.queue = new CopyQueue(
                LOCAL_WORKERS, random.pick(List.of(SourceTraffic.INPUT, SourceTraffic.TABLE)), context.coverage());
        this.observer = new CopyAudit(processes.get(), source, context.coverage(), context.rollbacks());
        this.audit = new CopyAudit(driver, source, context.coverage(), context.rollbacks());
    }

    /** Returns the mirror topic whose log start moves. */
    public static WorkloadContext input(WorkloadContext main) {
        return main.withTopic(SourceTraffic.INPUT, SourceTraffic.INPUT_PARTITIONS);
    }

    /** Whether a mirror creates this partition during the run, rather than before the faults. */
    public static boolean isAddedLater(String topic, int partition) {
        return topic.equals(SourceTraffic.OUTPUT)
                || (topic.equals(SourceTraffic.INPUT) && partition >= SourceTraffic.INPUT_PARTITIONS);
    }

    /** Returns the compacted mirror topic. */
    public static WorkloadContext table(WorkloadContext main) {
        return main.withTopic(SourceTraffic.TABLE, 1);
    }

    private static MirrorSettings settings(Randomness random, boolean acceptsGaps, int replicationFactor) {
        Selection mirrored = new Selection(List.of(Pattern.compile("mirrored-.*")), List.of());
        return new MirrorSettings(
                mirrored,
                mirrored,
                /* copiesAcls= */ false,
                /* copiesQuotas= */ false,
                new MirrorSettings.Writes(
                        /* bytesPerSecond= */ random.chance(0.2) ? 20_000 : 0,
                        random.pick(List.of(CompressionType.NONE, CompressionType.LZ4, CompressionType.ZSTD)),
                        replicationFactor,
                        acceptsGaps ? Set.of(SourceTraffic.INPUT) : Set.of()),
                new MirrorSettings.Tuning(
                        /* intervalMs= */ random.between(400, 1_500),
                        /* stallMs= */ 4_000,
                        /* batchBytes= */ random.pick(List.of(200, 16 << 10)),
                        /* bufferBytes= */ random.pick(List.of(2 << 10, 1 << 20))));
    }

    /** Describes what the future of another method may be waiting for. */
    public String obstacle() {
        return "the last promotion found " + operator.problems() + "; " + audit.client.obstacle();
    }

    /** Starts a mirror. The future completes once it has created the topics. */
    public CompletableFuture<?> setUp() {
        operator.startMirror();
        return driver.start(() -> await(() -> audit.partitions().equals(source.partitions())));
    }

    /** Starts the load and the faults. The future completes once clients have used the promoted topics. */
    public CompletableFuture<?> start() {
        TaskProcess clients = observer.client.process;
        clients.repeat(400, traffic::step);
        clients.repeat(3_000, () -> traffic.clean(this::keptOffset));
        clients.repeat(1_200, () -> observer.checkRecords(random.pick(observer.partitions())));
        clients.repeat(800, () -> observer.checkPositions(random.pick(List.copyOf(source.groups.keySet()))));
        clients.repeat(1_500, () -> moved.write(observer.client));
        if (features.contains(Feature.QUEUES)) {
            clients.repeat(1_000, () -> queue.work(observer));
        }
        nemesis.repeat(3_000, traffic::disturb);
        nemesis.repeat(3_000, operator::disturb);
        return driver.start(this::migrate);
    }

    /** Keeps the source from removing what a mirror would have to stop for. */
    private long keptOffset(TopicPartition partition) {
        if (partition.topic().equals(SourceTraffic.INPUT)) {
            return acceptsGaps ? Long.MAX_VALUE : observer.copiedOffset(partition);
        }
        return mayRollBack || features.contains(Feature.CLUSTER_RESTORE) ? 0 : observer.copiedOffset(partition);
    }

    private void migrate() {
        // A rollback could lose the promotion.
        driver.scheduler()
                .await(healed, mayRollBack || random.chance(0.3) ? Long.MAX_VALUE : random.between(4_000, 16_000));
        if (healed.isDone()) {
            awaitCatchUp();
        }
        if (!isForced) {
            if (random.chance(0.3) && operator.promote(driver, false)) {
                throw Invariant.MIRROR_PROMOTION.violation("A promotion has succeeded while the source is in use");
            }
            traffic.stop();
        }
        Map<TopicPartition, Long> starts = new TreeMap<>();
        audit.client
                .partitions(List.of(SourceTraffic.INPUT))
                .forEach(partition -> starts.put(partition, audit.client.startOffset(partition)));
        moved.onPromotionBegun();
        CompletableFuture<?> written =
                driver.start(() -> IntStream.range(0, 8).forEach(_ -> await(() -> moved.write(audit.client))));
        await(() -> operator.promote(driver, isForced));
        if (isForced) {
            audit.checkOffsetsFrom(starts);
        }
        context.coverage().count(isForced ? Coverage.Event.FORCED_PROMOTIONS : Coverage.Event.PROMOTIONS);
        driver.scheduler().await(written, Long.MAX_VALUE);
    }

    /** Requires progress of the mirrors that have run through the faults, which {@code promote} would not need. */
    private void awaitCatchUp() {
        long beganMs = driver.scheduler().nowMs();
        for (TopicPartition partition : source.partitions()) {
            long endOffset = source.log(partition).endOffset();
            await(() -> audit.client.endOffset(partition) >= endOffset);
        }
        await(() -> audit.positions(SourceTraffic.READERS).values().stream()
                .map(position -> source.commits.get(position.metadata()))
                .anyMatch(commit -> commit != null && commit.atMs() >= beganMs));
    }

    private void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            driver.sleep(random.between(1, 300));
        }
    }

    /** Ends the faults of the source and of the mirrors. */
    public void heal() {
        nemesis.kill();
        traffic.heal();
        operator.heal();
        healed.complete(true);
    }

    /** Stops the clients of both sides. */
    public void stop() {
        traffic.stop();
        observer.client.process.kill();
    }

    /** Checks the promoted copy. */
    public CompletableFuture<?> check() {
        return driver.start(() -> {
            audit.checkPrefix();
            moved.check(audit.client);
            if (!isForced) {
                audit.checkComplete(features.contains(Feature.SHORT_EXPIRY));
            }
            if (features.contains(Feature.QUEUES)) {
                queue.drain(audit, Map.of());
                new CopyQueue(SourceTraffic.WORKERS, SourceTraffic.INPUT, context.coverage())
                        .drain(audit, audit.positions(SourceTraffic.WORKERS));
            }
        });
    }

    /** Checks a cluster that has restored a backup of the copy. Unless that was promoted, it must catch up. */
    public CompletableFuture<?> checkRestored(Supplier<TaskProcess> restored, int brokers) {
        TaskProcess process = restored.get();
        audit = new CopyAudit(process, source, context.coverage(), context.rollbacks());
        // The mirror creates the topics that the backup lacks.
        MirrorSettings settings = settings(random, true, Math.min(REPLICATION_FACTOR, brokers));
        operator = new MirrorOperator(new MirrorCommands(restored, source, settings), random, context.coverage());
        return process.start(() -> {
            audit.checkPrefix();
            if (!audit.hasLocalRecords()
                    && audit.client.mirrors(source.topics.keySet()).stream()
                            .allMatch(topic -> topic.getLink().getPromotedAtMs() == 0)) {
                operator.startMirror();
                while (!operator.promote(process, false)) {
                    process.sleep(1_000);
                }
                audit.checkComplete(features.contains(Feature.SHORT_EXPIRY));
                context.coverage().count(Coverage.Event.MIRRORS_RESTORED);
            }
        });
    }
}
