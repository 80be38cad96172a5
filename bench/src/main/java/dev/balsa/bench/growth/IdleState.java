package dev.balsa.bench.growth;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.BrokerProbe;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.proto.v1.TransactionOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures a cluster before and after it has collected idle state, of which every broker has a replica. */
@Command(
        name = "idle-state",
        description = {
            "Heap, active rates and coordinator failover with many idle transactional ids, producers and groups.",
            "A trial takes about 20 minutes, or 3 with --empty."
        })
public final class IdleState extends ClusterScenario {
    private static final int FILL_THREADS = 512;
    private static final int ACTIVE_CLIENTS = 128;
    private static final int KILLS = 3;
    private static final String PROBE = "probe";

    @Option(names = "--heap", paramLabel = "SIZE", description = "The heap of each broker, as for -Xmx.")
    private String heap = "256m";

    @Option(names = "--transactional-ids", paramLabel = "N")
    private int transactionalIds = 1_000_000;

    @Option(names = "--producers", paramLabel = "N")
    private int producers = 1_000_000;

    @Option(names = "--groups", paramLabel = "N")
    private int groups = 200_000;

    @Option(names = "--empty", description = "Measure only the rates without idle state, to compare distributions.")
    private boolean isEmptyOnly;

    public IdleState() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (BalsaCluster cluster = balsa(trial)) {
            cluster.start();
            cluster.createTopic(BrokerClient.TOPIC, BrokerClient.PARTITIONS, Map.of());
            cluster.processes().killAll();
            for (int broker = 1; broker <= Cluster.BROKERS; broker++) {
                start(cluster, broker);
            }
            cluster.awaitHealthy();
            measureRates(trial, cluster, "Empty: ");
            if (!isEmptyOnly) {
                measureFailover(trial, cluster, "Empty: ");
                fill(trial, cluster);
                measureRates(trial, cluster, "Filled: ");
                measureFailover(trial, cluster, "Filled: ");
            }
        }
    }

    private void start(BalsaCluster cluster, int broker) throws IOException {
        cluster.processes().start(broker, Map.of("BALSA_JAVA_OPTS", "-Xmx" + heap));
    }

    private void fill(Trial trial, BalsaCluster cluster) throws IOException {
        try (BrokerClient client = new BrokerClient(cluster.processes().endpoint(1))) {
            fill(trial, "Transactional ids", transactionalIds, number -> client.initTransactions(randomName(number)));
            fill(trial, "Producers", producers, number -> client.produceOnce(BrokerClient.TOPIC, partition(number)));
            fill(trial, "Groups", groups, number -> client.commitOffset(randomName(number), 1));
        }
    }

    private static void fill(Trial trial, String what, int unscaled, LongConsumer create) {
        int count = trial.scaled(unscaled);
        long startNanos = System.nanoTime();
        try (Workers workers = new Workers()) {
            workers.share(FILL_THREADS, count, create);
            Await.poll(what, Duration.ofHours(1), Duration.ofSeconds(2), () -> {
                trial.progress(what + ": " + workers.completed() + " of " + count);
                return workers.completed() == count;
            });
        }
        trial.add(what, count);
        trial.add(what + " created/s", count / Await.secondsSince(startNanos));
    }

    /** Names in ascending order would be unrealistically cheap for RocksDB. */
    private static String randomName(long number) {
        return new UUID(new SplittableRandom(number).nextLong(), number).toString();
    }

    private static int partition(long number) {
        return (int) (number % BrokerClient.PARTITIONS);
    }

    private static void measureRates(Trial trial, BalsaCluster cluster, String phase) throws IOException {
        try (BrokerClient client = new BrokerClient(cluster.processes().endpoint(1))) {
            trial.add(phase + "transactions/s", rate(trial, 40, number -> {
                var producer = new AtomicReference<>(client.initTransactions("active-" + number));
                return _ -> producer.set(client.transact(
                        producer.get(), partition(number), TransactionOutcome.TRANSACTION_OUTCOME_COMMIT));
            }));
            trial.add(
                    phase + "offset commits/s",
                    rate(trial, 20, number -> offset -> client.commitOffset("active-" + number, offset)));
        }
        for (long pid : cluster.pids()) {
            trial.add(phase + "live heap, MiB", Machine.liveHeapBytes(pid) / (double) (1 << 20));
        }
        trial.add(phase + "resident memory, MiB", Machine.residentMib(cluster.pids()));
    }

    /** Returns the steps per second of clients that each keep one in flight. */
    private static double rate(Trial trial, double warmUpSeconds, IntFunction<LongConsumer> client) {
        try (Workers workers = new Workers()) {
            for (int number = 0; number < ACTIVE_CLIENTS; number++) {
                workers.share(1, Long.MAX_VALUE, client.apply(number));
            }
            trial.pause(warmUpSeconds);
            long before = workers.completed();
            long startNanos = System.nanoTime();
            trial.pause(15);
            return (workers.completed() - before) / Await.secondsSince(startNanos);
        }
    }

    private void measureFailover(Trial trial, BalsaCluster cluster, String phase) throws Exception {
        for (int kill = 0; kill < KILLS; kill++) {
            failOver(
                    trial,
                    cluster,
                    phase,
                    "transaction",
                    client -> client.transactionCoordinator(PROBE),
                    client -> client.initTransactions(PROBE));
            failOver(
                    trial,
                    cluster,
                    phase,
                    "group",
                    client -> client.groupCoordinator(PROBE),
                    client -> client.commitOffset(PROBE, 1));
        }
    }

    /** Measures from kill -9 of a coordinator until its successor has committed a request. */
    private void failOver(
            Trial trial,
            BalsaCluster cluster,
            String phase,
            String kind,
            ToIntFunction<BrokerClient> coordinator,
            Consumer<BrokerClient> request)
            throws Exception {
        int victim;
        try (BrokerClient client = new BrokerClient(cluster.processes().endpoint(1))) {
            request.accept(client);
            victim = coordinator.applyAsInt(client);
        }
        try (BrokerClient client = new BrokerClient(cluster.processes().endpoint(victim % Cluster.BROKERS + 1))) {
            for (int warmUp = 0; warmUp < 100; warmUp++) {
                request.accept(client);
            }
            long startNanos = System.nanoTime();
            cluster.kill(victim);
            request.accept(client);
            trial.add(phase + kind + " coordinator failover, ms", 1e3 * Await.secondsSince(startNanos));
        }
        trial.time(phase + "restart until healthy", () -> {
            start(cluster, victim);
            try (BrokerProbe probe = new BrokerProbe(cluster.processes().endpoint(victim))) {
                probe.awaitMetadata(BrokerClient.TOPIC, BrokerClient.PARTITIONS);
            }
            cluster.awaitHealthy();
        });
        trial.pause(3);
    }
}
