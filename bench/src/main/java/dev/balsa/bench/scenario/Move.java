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
import dev.balsa.client.admin.MembershipAdmin;
import dev.balsa.client.admin.MoveOptions;
import dev.balsa.client.admin.NewTopic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
    private static final String LIVE = "live";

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
            cluster.admin().createTopic(new NewTopic(Backlog.TOPIC, PARTITIONS, 1));
            cluster.createTopic(LIVE, PARTITIONS, Map.of());
            int records = trial.scaled(megabytes * (1_000_000 / RECORD_BYTES));
            cluster.fill(Backlog.TOPIC, PARTITIONS, records, RECORD_BYTES);
            try (ProbeLoad load = ProbeLoad.paced(cluster.producer(), LIVE, PARTITIONS, ProbeLoad.INTERVAL)) {
                // Compiles the read path of the client and the brokers.
                Backlog.read(cluster, records, 0);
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
                    Backlog.evict(trial.directory());
                    // Lets the writes that the eviction has delayed complete.
                    trial.pause(2);
                    Histogram reading =
                            load.latenciesDuring(() -> trial.time(phase, () -> Backlog.read(cluster, records, rate)));
                    trial.add(phase, reading);
                    trial.add(
                            phase + ", relative p99",
                            (double) reading.getValueAtPercentile(99) / quiet.getValueAtPercentile(99));
                }
                trial.add("Failed records", (double) load.failures());
            }
        }
    }

    private void move(MembershipAdmin membership) {
        membership.changeReplicationFactor(Backlog.TOPIC, 2, MoveOptions.throttled(throttleMib << 20));
        Await.poll(
                "the end of the move",
                Duration.ofDays(1),
                Duration.ofSeconds(1),
                () -> membership.describe(false).isSettled());
    }
}
