package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.simulation.engine.Randomness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets producers, transactional ids and offsets expire within seconds, for all workloads. Its own clients stay idle for
 * about that long, and run transactions on a topic whose records expire.
 */
final class ShortExpiryWorkload implements Workload {
    static final String TOPIC = "short-lived";

    private static final int TRANSACTORS = 2;
    private static final long MAX_PAUSE_MS = 200;

    private final SimulatedCluster cluster;
    private final WorkloadContext topic;
    private final RetentionOptions options;
    private final RetentionOracle retention;
    private final ExpiryOracle expiry;
    private final ExpiringRecords records;
    private final Clients clients;
    private final List<Supplier<? extends ExpiringClient>> expiring = new ArrayList<>();
    private @Nullable Supplier<RetentionScanner> scanner;
    private @Nullable Supplier<ExpiringReader> reader;

    ShortExpiryWorkload(SimulatedCluster cluster) {
        Randomness random = cluster.world().random("short-expiry");
        this.cluster = cluster;
        this.topic = cluster.main().withTopic(TOPIC, 1);
        this.options = new RetentionOptions(
                /* version= */ 0,
                /* deletes= */ true,
                /* compacts= */ false,
                /* retentionMs= */ random.between(1_000, 8_000),
                /* retentionBytes= */ random.chance(0.5) ? random.between(1 << 10, 8 << 10) : -1,
                /* compactionLagMs= */ 0);
        this.retention = RetentionOracle.of(TOPIC, cluster);
        this.expiry = new ExpiryOracle(cluster, new HistoryEvent.Expiry(draw(random), draw(random), draw(random)));
        this.records = new ExpiringRecords(topic, retention, expiry, cluster.world()::nowMs);
        this.clients = new Clients(cluster.context());
        retention.onChangeInvoked(options);
        retention.onChangeCommitted(options.version());
        cluster.addOptions(CompactionLoad.BROKER_OPTIONS);
        cluster.addOptions(Map.of(
                "producer.id.expiration.ms", Long.toString(expiry.options().producerMs()),
                "transactional.id.expiration.ms", Long.toString(expiry.options().transactionalIdMs())));
        cluster.machines()
                .forEach(machine -> machine.setOffsetRetention(
                        Duration.ofMillis(expiry.options().offsetsMs())));
    }

    /** Well above the tolerance of the clocks, and within the length of a fault. */
    private static long draw(Randomness random) {
        return random.between(4_000, 8_000);
    }

    @Override
    public void setUp() {
        expiry.watchClocks();
        Map<String, String> configs =
                new TreeMap<>(cluster.has(Feature.TIERING) ? TieredTopics.configs(700, 300) : Map.of());
        configs.putAll(options.configs());
        cluster.createTopic(topic, configs);
    }

    @Override
    public void start() {
        for (int i = 1; i <= TRANSACTORS; i++) {
            String id = TOPIC + "-txn-" + i;
            expiring.add(clients.start(
                    process -> new ExpiringTransactor(process, topic, expiry, records, id), 1, MAX_PAUSE_MS));
        }
        expiring.add(clients.start(process -> new ExpiringProducer(process, topic, expiry, records), 1, MAX_PAUSE_MS));
        expiring.add(clients.start(
                process -> new ExpiringCommitter(
                        process, topic, expiry, cluster.main().topic()),
                1,
                MAX_PAUSE_MS));
        scanner = clients.start(process -> new RetentionScanner(process, topic, retention), 300, 1_200);
        reader = clients.start(process -> new ExpiringReader(process, topic, retention, records), 100, 600);
    }

    @Override
    public void afterRollback() {
        clients.restart();
    }

    @Override
    public void stop() {
        expiring.forEach(client -> client.get().finish());
    }

    @Override
    public void check() {
        Waiter waiter = cluster.waiter();
        expiring.forEach(client -> waiter.until(Invariant.LIVENESS, client.get()::isIdle, client.get()::obstacle));
        long idleMs = cluster.world().nowMs();
        ExpiringReader committed = Objects.requireNonNull(reader).get();
        RetentionScanner uncommitted = Objects.requireNonNull(scanner).get();
        waiter.until(
                Invariant.EXPIRING_TRANSACTIONS,
                () -> committed.wasStableSince(idleMs) && uncommitted.hasScannedSince(idleMs),
                () -> "the last stable offset of " + TOPIC + " has not reached the end");
        if (!topic.coverage().allows(Allowance.EXPIRY_PAUSED, !expiry.canAwaitExpiry())) {
            expiring.forEach(
                    client -> waiter.until(Invariant.STATE_EXPIRY, client.get()::hasExpired, client.get()::obstacle));
            waiter.until(Invariant.EXPIRY, uncommitted::hasEverythingExpired, () -> "records of " + TOPIC + " remain");
        }
        clients.stop();
    }
}
