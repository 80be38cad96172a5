package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.cli.perf.RecordSource;
import dev.balsa.client.admin.PartitionDescription;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures a cluster that is empty, has idle partitions, has a waiting consumer, and loses a broker. */
@Command(
        name = "density",
        description = {
            "The cost of many idle partitions: disk, creation, CPU, memory, the first write, failover. Supports kafka.",
            "Brokers get a 1 GiB heap and 20,000 file descriptors. A trial takes two to four minutes."
        })
public final class Density extends ClusterScenario {

    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final int VICTIM = 2;

    @Option(names = "--partitions", paramLabel = "N")
    private int partitions = 10_000;

    @Option(
            names = "--settle-seconds",
            paramLabel = "S",
            description = "The pause before CPU time is measured for half as long. The JIT compiler needs minutes.")
    private int settleSeconds = 20;

    @Option(names = "--idle-only", description = "End each trial after the measurements of the idle cluster.")
    private boolean idleOnly;

    public Density() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        Topics topics = Topics.of(trial.scaled(partitions));
        try (LogCluster cluster = cluster(trial)) {
            cluster.start();
            List<Long> pids = cluster.pids();
            trial.add("Disk per empty broker, MiB", settledMib(trial.directory().toFile()) / Cluster.BROKERS);
            topics.create(trial, cluster);
            trial.pause(settleSeconds);
            trial.add(
                    "Idle CPU per broker, % of a core",
                    Machine.cpuPercent(pids, () -> trial.pause(settleSeconds / 2.0)));
            trial.add("Resident memory per broker, MiB", Machine.residentMib(pids));
            trial.add("Open files per broker", Machine.openFiles(pids));
            if (idleOnly) {
                return;
            }
            Client client = cluster.client();
            try (RecordSource source = client.source(
                    cluster.clientOptions(client), topics.names().getFirst(), topics.partitionsEach(), false)) {
                poll(source, trial.seconds(settleSeconds));
                trial.add(
                        "CPU with a consumer waiting on one topic, %",
                        Machine.cpuPercent(pids, () -> poll(source, trial.seconds(settleSeconds / 2.0))));
            }
            writeFirst(trial, cluster, topics);
            failOver(trial, cluster, topics);
        }
    }

    /** Returns the size of the files, once preallocation has stopped. */
    private static double settledMib(File directory) {
        double before;
        double latest = Machine.fileMib(directory, _ -> true);
        do {
            before = latest;
            Await.pause(Duration.ofSeconds(2));
            latest = Machine.fileMib(directory, _ -> true);
        } while (Math.abs(latest - before) > 1);
        return latest;
    }

    private static void poll(RecordSource source, Duration duration) {
        long endNanos = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - endNanos < 0) {
            source.poll(INTERVAL, (_, _) -> {});
        }
    }

    /** Writes once to some partitions of a topic that has been idle since its creation. */
    private static void writeFirst(Trial trial, LogCluster cluster, Topics topics) {
        String topic = topics.names().getLast();
        double epochsBefore = cluster instanceof BalsaCluster balsa ? leaderEpochs(balsa, topic) : 0;
        Histogram nanos = new Histogram(3);
        try (Client.Producer producer = cluster.producer()) {
            for (int partition = 0; partition < Math.min(100, topics.partitionsEach()); partition++) {
                long startNanos = System.nanoTime();
                producer.send(topic, partition, new byte[100]).join();
                nanos.recordValue(System.nanoTime() - startNanos);
            }
        }
        trial.add("First write to an idle partition, median ms", nanos.getValueAtPercentile(50) / 1e6);
        if (cluster instanceof BalsaCluster balsa) {
            trial.add("Elections during those writes", leaderEpochs(balsa, topic) - epochsBefore);
        }
    }

    /** Every election raises this sum. */
    private static double leaderEpochs(BalsaCluster cluster, String topic) {
        return cluster.admin().describeTopic(topic).partitions().stream()
                .mapToDouble(PartitionDescription::leaderEpoch)
                .sum();
    }

    private static void failOver(Trial trial, LogCluster cluster, Topics topics) throws IOException {
        String topic = topics.middle();
        try (ProbeLoad load = ProbeLoad.paced(cluster.producer(), topic, topics.partitionsEach(), INTERVAL)) {
            trial.pause(15);
            load.awaitAcknowledgedAfter(System.nanoTime());
            load.resetGaps();
            cluster.kill(VICTIM);
            trial.pause(8);
            load.awaitAcknowledgedAfter(System.nanoTime());
            trial.add("Longest gap after kill -9, one topic written every 500 ms, ms", load.longestGapMs(_ -> true));
            trial.add("Failed writes", (double) load.failures());
        }
    }
}
