package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.remote.BrokerFaults;
import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;

/** Leader balancing is off, since an automatic transfer would count as a gap caused by the next fault. */
@Command(
        name = "operations",
        description = {
            "Startup, idle memory, leadership transfer, shutdown, controller failure, slow and full"
                    + " disks, cluster restart.",
            "A trial takes about three minutes."
        })
public final class Operations extends ClusterScenario {
    private static final String TOPIC = "operations";
    private static final int PARTITIONS = 6;
    private static final double OBSERVED_SECONDS = 6;
    private static final Duration SLOW_SYNC = Duration.ofMillis(300);
    private static final int COLD_PARTITIONS = 300;
    private static final int COLD_RECORD_BYTES = 16 << 10;

    /** Long enough that nothing expires during the benchmark. */
    private static final int RETENTION_MS = 1_000_000_000;

    public Operations() {
        super(5);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (BalsaCluster cluster = balsa(trial, ProcessCluster.NO_LEADER_BALANCING)) {
            start(trial, cluster);
            trial.pause(10);
            trial.add("RSS of an idle broker, MiB", Machine.residentMib(cluster.pids()));
            try (ProbeLoad load = load(cluster)) {
                transferLeaders(trial, cluster, load);
                stopLeader(trial, cluster, load);
                killController(trial, cluster, load);
            }
        }
        // Fault injection turns off direct I/O, so it gets a cluster of its own.
        try (BalsaCluster cluster = balsa(trial, ProcessCluster.NO_LEADER_BALANCING, "fault.injection.enable=true")) {
            cluster.start();
            try (ProbeLoad load = load(cluster);
                    FaultApi faults = FaultApi.of(cluster.admin(), cluster.clientOptions(Client.BALSA))) {
                trial.pause(20);
                slowDisk(trial, cluster, load, faults);
                fillDisks(trial, cluster, load, faults);
            }
        }
        try (BalsaCluster cluster = balsa(trial)) {
            restartAll(trial, cluster);
        }
    }

    /** The client is already running and retrying, like an application that starts before its cluster. */
    private static void start(Trial trial, BalsaCluster cluster) throws Exception {
        BalsaAdmin admin = cluster.admin();
        try (ExecutorService background = Executors.newSingleThreadExecutor();
                Client.Producer producer = cluster.producer()) {
            long startNanos = System.nanoTime();
            Future<?> up = background.submit(() -> cluster.processes().up());
            Await.until("three live brokers", () -> {
                try {
                    admin.createTopic(new NewTopic("first", 1, Cluster.BROKERS));
                    return true;
                } catch (BalsaException e) {
                    if (!e.reason().equals("TOO_FEW_BROKERS")) {
                        throw e;
                    }
                    return false;
                }
            });
            producer.send("first", 0, new byte[1]).join();
            trial.add("`balsa up` to the first acknowledged record, s", Await.secondsSince(startNanos));
            up.get();
        }
    }

    private static ProbeLoad load(BalsaCluster cluster) {
        cluster.createTopic(TOPIC, PARTITIONS, Map.of());
        return ProbeLoad.paced(cluster.producer(), TOPIC, PARTITIONS, ProbeLoad.INTERVAL);
    }

    private static void settle(Trial trial, BalsaCluster cluster, ProbeLoad load) throws IOException {
        cluster.awaitHealthy();
        trial.pause(3);
        load.awaitAcknowledgedAfter(System.nanoTime());
        load.resetGaps();
    }

    /** Transfers each partition once, without notifying the producer. */
    private static void transferLeaders(Trial trial, BalsaCluster cluster, ProbeLoad load) throws IOException {
        settle(trial, cluster, load);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            load.resetGaps();
            cluster.admin().transferLeadership(new TopicPartition(TOPIC, partition), OptionalInt.empty());
            trial.pause(1);
            trial.add("Write outage during a leadership transfer, ms", load.longestGapNanos(partition) / 1e6);
        }
    }

    private static void stopLeader(Trial trial, BalsaCluster cluster, ProbeLoad load) throws IOException {
        settle(trial, cluster, load);
        List<Integer> leaders = cluster.leaders(TOPIC);
        int victim = leaders.getFirst();
        long failuresBefore = load.failures();
        ProcessHandle process = cluster.process(victim);
        process.destroy();
        process.onExit().join();
        trial.pause(OBSERVED_SECONDS);
        trial.add(
                "Write outage during a graceful shutdown, ms",
                load.longestGapMs(partition -> leaders.get(partition) == victim));
        trial.add("Records that failed meanwhile", (double) (load.failures() - failuresBefore));
        cluster.start();
    }

    /** Alters a topic every 20 ms, and reports the longest time between two changes. */
    private static void killController(Trial trial, BalsaCluster cluster, ProbeLoad load) throws IOException {
        settle(trial, cluster, load);
        int victim = cluster.controller();
        cluster.admin().alterTopic(TOPIC, Map.of("retention.ms", Integer.toString(RETENTION_MS)), Set.of());
        long lastNanos = System.nanoTime();
        long endNanos = lastNanos + trial.seconds(OBSERVED_SECONDS).toNanos();
        cluster.kill(victim);
        double longestSeconds = 0;
        for (int change = 1; System.nanoTime() - endNanos < 0; change++) {
            try {
                cluster.admin()
                        .alterTopic(TOPIC, Map.of("retention.ms", Integer.toString(RETENTION_MS + change)), Set.of());
                longestSeconds = Math.max(longestSeconds, Await.secondsSince(lastNanos));
                lastNanos = System.nanoTime();
            } catch (BalsaException e) {
                // Failures count toward the gap.
                trial.progress("topic not altered: " + e.getMessage());
            }
            Await.pause(Duration.ofMillis(20));
        }
        trial.add(
                "Controller killed, until metadata is writable, s",
                Math.max(longestSeconds, Await.secondsSince(lastNanos)));
    }

    private static void slowDisk(Trial trial, BalsaCluster cluster, ProbeLoad load, FaultApi faults) throws Exception {
        settle(trial, cluster, load);
        long before = load.latenciesDuring(() -> trial.pause(10)).getValueAtPercentile(99);
        int slow = 1 + trial.round() % Cluster.BROKERS;
        var _ = faults.inject(slow, BrokerFaults.delaySyncs(SLOW_SYNC), Await.TIMEOUT.toMillis());
        // Lets the slow broker transfer its leaderships first.
        Await.pause(Duration.ofSeconds(6));
        long during = load.latenciesDuring(() -> trial.pause(10)).getValueAtPercentile(99);
        var _ = faults.heal(slow, List.of());
        trial.add("p99 with 300 ms added to one broker's fsyncs, relative to before", (double) during / before);
    }

    private static void fillDisks(Trial trial, BalsaCluster cluster, ProbeLoad load, FaultApi faults) throws Exception {
        settle(trial, cluster, load);
        for (int broker : faults.brokers()) {
            var _ = faults.inject(broker, BrokerFaults.fillDisk(), Await.TIMEOUT.toMillis());
        }
        Await.until(
                "a second without acknowledgements",
                () -> load.acknowledgedAfter(System.nanoTime() - TimeUnit.SECONDS.toNanos(1)) == 0);
        long healedNanos = System.nanoTime();
        for (int broker : faults.brokers()) {
            var _ = faults.heal(broker, List.of());
        }
        load.awaitAcknowledgedAfter(healedNanos);
        trial.add("Disk space freed, until writable, s", Await.secondsSince(healedNanos));
    }

    private static void restartAll(Trial trial, BalsaCluster cluster) throws Exception {
        int partitions = trial.scaled(COLD_PARTITIONS);
        cluster.start();
        cluster.createTopic(TOPIC, partitions, Map.of());
        cluster.fill(TOPIC, partitions, trial.scaled(1_000_000_000 / COLD_RECORD_BYTES), COLD_RECORD_BYTES);
        cluster.processes().killAll();
        trial.time("Cluster restart with 1 GB in 300 partitions, until writable", () -> {
            cluster.start();
            cluster.fill(TOPIC, partitions, partitions, COLD_RECORD_BYTES);
        });
    }
}
