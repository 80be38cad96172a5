package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.cli.perf.RecordSource;
import dev.balsa.client.admin.MembershipAdmin;
import dev.balsa.client.admin.MoveOptions;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Raising a topic's replication factor from 1 to 2 copies exactly its size, and each broker sends and receives. */
@Command(
        name = "move",
        description = {
            "Produce latency before, during and after a throttled move of replicas, and beside a consumer"
                    + " that reads the same topic from a cold disk.",
            "The defaults take about seven minutes and 13 GB of disk."
        })
public final class Move extends ClusterScenario {
    private static final String BACKLOG = "backlog";
    private static final String LIVE = "live";
    private static final int PARTITIONS = 6;
    private static final int RECORD_BYTES = 100_000;

    @Option(names = "--megabytes", paramLabel = "N", description = "The size of the moved topic.")
    private int megabytes = 5_000;

    @Option(names = "--throttle", paramLabel = "MIB", description = "Per broker and second.")
    private long throttleMib = 10;

    @Option(names = "--quiet-seconds", paramLabel = "N", description = "Measured before and after the move.")
    private int quietSeconds = 30;

    @Option(
            names = "--read-rates",
            paramLabel = "MB",
            split = ",",
            description = "Per second, for one cold read each; 0 is full speed.")
    private List<Integer> readRates = List.of(0, 200);

    public Move() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (BalsaCluster cluster = balsa(trial)) {
            cluster.start();
            cluster.admin().createTopic(new NewTopic(BACKLOG, PARTITIONS, 1));
            cluster.createTopic(LIVE, PARTITIONS, Map.of());
            int records = trial.scaled(megabytes * (1_000_000 / RECORD_BYTES));
            cluster.fill(BACKLOG, PARTITIONS, records, RECORD_BYTES);
            try (ProbeLoad load = ProbeLoad.paced(cluster.producer(), LIVE, PARTITIONS, ProbeLoad.INTERVAL)) {
                // Compiles the read path of the client and the brokers.
                read(cluster, records, 0);
                Machine.flushPageCache();
                trial.pause(2.0 * quietSeconds);
                Histogram quiet = load.latenciesDuring(() -> trial.pause(quietSeconds));
                trial.add("Before", quiet);
                long startNanos = System.nanoTime();
                Histogram during =
                        load.latenciesDuring(() -> move(cluster.admin().membership()));
                double seconds = Await.secondsSince(startNanos);
                trial.add("During the move", during);
                Histogram after = load.latenciesDuring(() -> trial.pause(quietSeconds));
                trial.add("After", after);
                quiet.add(after);
                trial.add(
                        "p99 during the move, relative to before and after",
                        (double) during.getValueAtPercentile(99) / quiet.getValueAtPercentile(99));
                trial.add("Duration, s", seconds);
                trial.add("Rate per broker, MiB/s", records / seconds * RECORD_BYTES / Cluster.BROKERS / (1 << 20));
                for (int rate : readRates) {
                    String phase = "Cold read at " + (rate == 0 ? "full speed" : rate + " MB/s");
                    evictBacklog(trial.directory());
                    // Lets the writes that the eviction has delayed complete.
                    trial.pause(2);
                    Histogram reading =
                            load.latenciesDuring(() -> trial.time(phase, () -> read(cluster, records, rate)));
                    trial.add(phase, reading);
                    trial.add(
                            phase + ", relative p99",
                            (double) reading.getValueAtPercentile(99) / quiet.getValueAtPercentile(99));
                }
                trial.add("Failed records", (double) load.failures());
            }
        }
    }

    /** Needs no root, and leaves the other topic and the JVMs' files cached. */
    private static void evictBacklog(Path directory) throws IOException {
        Machine.flushPageCache();
        String segments =
                Machine.run("find", directory.toString(), "-ignore_readdir_race", "-path", "*/" + BACKLOG + "-*/*.log");
        if (segments.isBlank()) {
            throw new IOException(directory + " holds no segments of " + BACKLOG);
        }
        NioFileIo disk = new NioFileIo();
        for (String segment : segments.lines().toList()) {
            try (FileHandle file = disk.open(Path.of(segment))) {
                file.dropPageCache();
            }
        }
    }

    private static void read(BalsaCluster cluster, int records, int megabytesPerSecond) {
        LongAdder bytes = new LongAdder();
        long startNanos = System.nanoTime();
        try (RecordSource source =
                Client.BALSA.source(cluster.clientOptions(Client.BALSA), BACKLOG, PARTITIONS, /* fromEnd= */ false)) {
            while (bytes.sum() < (long) records * RECORD_BYTES) {
                long before = bytes.sum();
                source.poll(Await.TIMEOUT, (_, value) -> bytes.add(value.length));
                if (bytes.sum() == before) {
                    throw new IllegalStateException("the consumer has stalled after " + before + " bytes");
                }
                if (megabytesPerSecond > 0) {
                    LockSupport.parkNanos(startNanos + bytes.sum() * 1_000 / megabytesPerSecond - System.nanoTime());
                }
            }
        }
    }

    private void move(MembershipAdmin membership) {
        membership.changeReplicationFactor(BACKLOG, 2, MoveOptions.throttled(throttleMib << 20));
        Await.poll(
                "the end of the move",
                Duration.ofDays(1),
                Duration.ofSeconds(1),
                () -> membership.describe(false).isSettled());
    }
}
