package dev.balsa.bench.scenario;

import static dev.balsa.bench.scenario.Backlog.PARTITIONS;
import static dev.balsa.bench.scenario.Backlog.RECORD_BYTES;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.admin.BackupJob;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures one topic first as an untiered and then as a tiered one, so both have the same segments. */
@Command(
        name = "tiering",
        description = {
            "Backups, and the replacement of a broker and a full read with and without tiered storage.",
            "The defaults take about ten minutes and 22 GB of disk."
        })
public final class Tiering extends ClusterScenario {
    private static final String LIVE = "live";
    private static final int REPLACED = 3;
    private static final int SEGMENT_BYTES = 16 << 20;
    private static final int QUIET_SECONDS = 15;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    @Option(names = "--megabytes", paramLabel = "N", description = "The size of the topic.")
    private int megabytes = 5_000;

    @Option(
            names = "--local-megabytes",
            paramLabel = "N",
            description = "The local retention of all partitions together.")
    private int localMegabytes = 256;

    @Option(names = "--get-delay-ms", paramLabel = "N", description = "Added to each GET.")
    private int getDelayMs = 30;

    @Option(
            names = "--bucket",
            paramLabel = "DIRECTORY",
            description = "Holds the objects; by default on the brokers' disk.")
    private @Nullable Path bucketDirectory;

    public Tiering() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (SlowBucket bucket = new SlowBucket(
                        Objects.requireNonNullElse(bucketDirectory, trial.directory()), Duration.ofMillis(getDelayMs));
                BalsaCluster cluster = balsa(
                        trial,
                        "object.store.url=" + SlowBucket.URL,
                        "object.store.s3.endpoint=" + bucket.endpoint(),
                        "object.store.s3.path.style=true",
                        "object.store.s3.region=us-east-1",
                        "log.retention.check.interval.ms=1000")) {
            cluster.start();
            cluster.createTopic(Backlog.TOPIC, PARTITIONS, Map.of("segment.bytes", Integer.toString(SEGMENT_BYTES)));
            cluster.createTopic(LIVE, PARTITIONS, Map.of());
            int records = trial.scaled(megabytes * (1_000_000 / RECORD_BYTES));
            cluster.fill(Backlog.TOPIC, PARTITIONS, records, RECORD_BYTES);
            readAndReplace(trial, cluster, "Untiered", records);
            try (ProbeLoad load = ProbeLoad.paced(cluster.producer(), LIVE, PARTITIONS, ProbeLoad.INTERVAL)) {
                trial.pause(2.0 * QUIET_SECONDS);
                trial.add("Produce before", load.latenciesDuring(() -> trial.pause(QUIET_SECONDS)));
                trial.add(
                        "Produce during a backup",
                        load.latenciesDuring(() -> backUp(trial, cluster, bucket, "First backup")));
                cluster.fill(Backlog.TOPIC, PARTITIONS, records / 100, RECORD_BYTES);
                trial.add("New records, MB", records * 0.01 * RECORD_BYTES / 1e6);
                backUp(trial, cluster, bucket, "Second backup");
                cluster.admin()
                        .backups()
                        .list()
                        .backups()
                        .forEach(backup -> cluster.admin().backups().delete(backup.backupId()));
                trial.add(
                        "Produce during uploads",
                        load.latenciesDuring(() -> trial.time("Tiering", () -> tier(trial, cluster))));
                trial.add("Produce after", load.latenciesDuring(() -> trial.pause(QUIET_SECONDS)));
                trial.add("Failed records", (double) load.failures());
            }
            cluster.deleteTopic(LIVE);
            readAndReplace(trial, cluster, "Tiered", records);
        }
    }

    private static void backUp(Trial trial, BalsaCluster cluster, SlowBucket bucket, String name) throws Exception {
        long before = bucket.uploadedBytes();
        var backups = cluster.admin().backups();
        String jobId = backups.create().jobId();
        trial.time(
                name,
                () -> Await.poll(
                        "the backup",
                        Await.TIMEOUT,
                        POLL_INTERVAL,
                        () -> backups.status().job(jobId).orElseThrow().state() == BackupJob.State.COMPLETE));
        trial.add(name + ", uploaded MB", (bucket.uploadedBytes() - before) / 1e6);
    }

    /** Returns once every broker is within one segment per partition of the local retention. */
    private void tier(Trial trial, BalsaCluster cluster) {
        long localBytes = trial.scaled(localMegabytes) * 1_000_000L;
        cluster.admin()
                .alterTopic(
                        Backlog.TOPIC,
                        Map.of(
                                "remote.storage.enable",
                                "true",
                                "local.retention.bytes",
                                Long.toString(localBytes / PARTITIONS)),
                        List.of());
        Await.poll(
                "the deletion of local segments",
                Await.TIMEOUT,
                POLL_INTERVAL,
                () -> IntStream.rangeClosed(1, Cluster.BROKERS)
                        .allMatch(broker ->
                                segmentBytes(cluster, broker) <= localBytes + (long) PARTITIONS * SEGMENT_BYTES));
    }

    private static void readAndReplace(Trial trial, BalsaCluster cluster, String name, int records) throws Exception {
        // Compiles the read path of the client and the brokers.
        Backlog.read(cluster, records, 0);
        Backlog.evict(trial.directory());
        trial.time(name + ", full read", () -> Backlog.read(cluster, records, 0));
        cluster.processes().kill(REPLACED);
        Machine.run("rm", "-r", data(cluster, REPLACED).toString());
        Machine.flushPageCache();
        trial.time(name + ", replacing a broker", () -> {
            cluster.restart(REPLACED);
            cluster.awaitRecovery(REPLACED, Backlog.TOPIC);
        });
        trial.add(name + ", copied MB", segmentBytes(cluster, REPLACED) / 1e6);
    }

    private static double segmentBytes(BalsaCluster cluster, int broker) {
        Path topics = data(cluster, broker).resolve("topics");
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition ->
                        topics.resolve(Backlog.TOPIC + "-" + partition).toFile())
                .mapToDouble(directory -> Machine.fileMib(directory, name -> name.endsWith(".log")) * (1 << 20))
                .sum();
    }

    private static Path data(BalsaCluster cluster, int broker) {
        return cluster.processes().brokerDirectory(broker).resolve("data");
    }
}
