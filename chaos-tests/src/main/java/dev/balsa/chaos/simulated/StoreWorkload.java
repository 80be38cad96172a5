package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.simulation.engine.Randomness;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Gives the brokers an object store, and checks in the end that it holds only what is needed. */
final class StoreWorkload implements Workload {
    /** Twice the time in which a partition uploads a segment. */
    private static final long UPLOAD_MS = 500;

    private static final Instant AFTER_ALL_CLOCKS = Instant.parse("2200-01-01T00:00:00Z");

    private final SimulatedCluster cluster;
    private final Bucket bucket;

    /** The ids of the topics that a broker knew during a rollback, which may have lost their creation. */
    private final Set<UUID> rolledBackTopics = new HashSet<>();

    private @Nullable ReturnedRecordsCleaner cleaner;
    private Clients cleaners;

    StoreWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.cleaners = new Clients(cluster.context());
        this.bucket = new Bucket(cluster.world().coverage());
        Randomness random = cluster.world().random("bucket");
        // A copy of a bucket would have locks of its own.
        if (!cluster.has(Feature.STORE_FORK) && random.chance(0.5)) {
            bucket.enableVersioning(AFTER_ALL_CLOCKS, cluster.world()::nowMs)
                    .setDefault(Duration.ofDays(random.pick(List.of(0, 30, 30))), true);
        }
        cluster.addOptions(
                Map.of("object.store.scrub.interval.ms", "5000", "object.store.scrub.bytes.per.second", "1000000000"));
        for (SimulatedMachine machine : cluster.machines()) {
            machine.connect(bucket);
            machine.watchImages(image -> {
                bucket.onBackupsDeleted(image.backups().deleted());
                if (cluster.main().rollbacks().isActive()) {
                    rolledBackTopics.addAll(image.tieredTopics());
                    image.topics().values().forEach(topic -> rolledBackTopics.add(topic.id()));
                }
            });
        }
    }

    @Override
    public void setUp() {
        if (cluster.has(Feature.STORE_HANGS)) {
            cluster.createTopic(cluster.main().withTopic(HungStoreProbe.TOPIC, 1), cluster.topicConfigs());
        }
    }

    @Override
    public void onProblem(ClusterProblem problem) {
        if (problem.getKind().equals("OBJECT_CORRUPT")
                && cluster.main().rollbacks().hasBegun()
                && (cleaner == null || cleaner.isDone())) {
            cleaner = startCleaner();
        }
    }

    @Override
    public void settle() {
        if (cluster.main().rollbacks().hasBegun()) {
            ReturnedRecordsCleaner last = startCleaner();
            cluster.waiter().until(Invariant.LIVENESS, last::isDone, last::obstacle);
            cleaners.stop();
        }
    }

    /** Replaces the previous cleaner. */
    private ReturnedRecordsCleaner startCleaner() {
        cleaners.stop();
        cleaners = new Clients(cluster.context());
        return cleaners.start(process -> new ReturnedRecordsCleaner(process, cluster, bucket), 1, 1)
                .get();
    }

    @Override
    public void check() {
        Clients clients = new Clients(cluster.context());
        boolean isPaused = cluster.world()
                .coverage()
                .allows(Allowance.EXPIRY_PAUSED, !cluster.clocks().canAwaitExpiry());
        BucketAudit audit = clients.start(
                        process -> new BucketAudit(
                                process, cluster.main(), bucket, cluster.machines(), rolledBackTopics, isPaused),
                        1,
                        1)
                .get();
        SimulatedWorld world = cluster.world();
        long startMs = world.nowMs();
        long uploadedMs = startMs + audit.backlog() * UPLOAD_MS;
        cluster.waiter().until(() -> audit.isDone() || world.nowMs() >= uploadedMs);
        cluster.waiter().until(Invariant.AT_REST, audit::isDone, audit::finding);
        world.coverage().allows(Allowance.BACKLOG_OF_UPLOADS, world.nowMs() - startMs > Waiter.LIMIT_MS);
        clients.stop();
    }
}
