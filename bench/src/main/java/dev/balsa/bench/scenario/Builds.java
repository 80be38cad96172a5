package dev.balsa.bench.scenario;

import com.google.gson.JsonObject;
import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.cli.perf.ProduceLoad;
import dev.balsa.client.admin.ReplicationDescription;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Uses each distribution's own client, in new JVMs, so that the results include their warm-up. */
@Command(
        name = "builds",
        description = {
            "Throughput, CPU time and failover of Balsa distributions side by side.",
            "A trial is a new cluster that takes 1 KiB records at full speed, serves them to a consumer,"
                    + " and loses a leader to kill -9 under a light load. It takes 30 to 80 s. A subject's JVM options"
                    + " are those in its conf/server.options."
        })
public final class Builds extends ClusterScenario {
    private static final String TOPIC = "load";
    private static final int RECORD_BYTES = 1024;

    @Option(names = "--records", paramLabel = "N")
    private int records = 1_000_000;

    public Builds() {
        super(2);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        Machine.flushPageCache();
        try (BalsaCluster cluster = balsa(trial)) {
            cluster.start();
            int count = trial.scaled(records);
            double cpuBefore = Machine.cpuSeconds(cluster.pids());
            JsonObject produced =
                    cluster.perf("produce " + TOPIC + " --warm-up 0 --record-size " + RECORD_BYTES + " -n " + count);
            double cpuSeconds = Machine.cpuSeconds(cluster.pids()) - cpuBefore;
            trial.add("Produce, MB/s", produced.get("megabytesPerSecond").getAsDouble());
            trial.add("Broker CPU, s/GB", cpuSeconds / (count / 1e9 * RECORD_BYTES));
            trial.add(
                    "Producer CPU, s/GB", produced.get("clientCpuSecondsPerGb").getAsDouble());
            JsonObject consumed = cluster.perf("consume " + TOPIC);
            trial.add("Consume, MB/s", consumed.get("megabytesPerSecond").getAsDouble());
            trial.add(
                    "Consumer CPU, s/GB", consumed.get("clientCpuSecondsPerGb").getAsDouble());
            trial.add("Failover, ms", failOver(cluster));
        }
    }

    /** Returns the highest latency of a fixed-rate load, whose warm-up ends shortly before the kill. */
    private static double failOver(BalsaCluster cluster) throws Exception {
        long before = written(cluster);
        try (ExecutorService background = Executors.newSingleThreadExecutor()) {
            Future<JsonObject> load = background.submit(
                    () -> cluster.perf("produce " + TOPIC + " --throughput 500 --keys 100 --warm-up 3 --seconds 5"));
            // The first record, and not the start of the client's JVM, marks the start of its warm-up.
            Await.untilRemote("the first record", () -> load.isDone() || written(cluster) > before);
            Await.pause(Duration.ofSeconds(3));
            int victim = cluster.leaders(TOPIC).getFirst();
            boolean isLate = load.isDone();
            cluster.kill(victim);
            JsonObject latencies = load.get().getAsJsonObject("latencyMs");
            if (isLate) {
                throw new IllegalStateException("the load ended before the kill; the machine is too busy");
            }
            return latencies
                    .getAsJsonObject(ProduceLoad.ACKNOWLEDGED)
                    .get("max")
                    .getAsDouble();
        }
    }

    private static long written(BalsaCluster cluster) {
        return cluster.admin().describeReplication(TOPIC).stream()
                .mapToLong(ReplicationDescription::highWatermark)
                .sum();
    }
}
