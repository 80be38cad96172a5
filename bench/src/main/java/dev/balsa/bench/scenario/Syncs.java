package dev.balsa.bench.scenario;

import com.google.gson.JsonObject;
import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.cli.perf.ProduceLoad;
import dev.balsa.client.admin.DataDirectoryDescription;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Sends one record per batch, so that batches can be counted. */
@Command(name = "syncs", description = "Fsyncs per small batch over 300 partitions, for 20 s after an equal warm-up.")
public final class Syncs extends ClusterScenario {
    private static final int SECONDS = 20;

    @Option(names = "--batches-per-second", paramLabel = "N")
    private int perSecond = 6_000;

    public Syncs() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws IOException {
        int batches = trial.scaled(perSecond * SECONDS);
        String load = "produce small --partitions 300 --keys 100000 --record-size 100 -X batch.size=1 -X linger.ms=0"
                + " --warm-up 0 -n " + batches + " --throughput " + perSecond;
        try (BalsaCluster cluster = balsa(trial)) {
            cluster.start();
            cluster.perf(load);
            double before = syncs(cluster);
            JsonObject result = cluster.perf(load);
            trial.add("Fsyncs of all brokers per batch", (syncs(cluster) - before) / batches);
            trial.add("Batches/s", result.get("recordsPerSecond").getAsDouble());
            JsonObject latency = result.getAsJsonObject("latencyMs").getAsJsonObject(ProduceLoad.ACKNOWLEDGED);
            trial.add("Acknowledgement, p50 ms", latency.get("p50").getAsDouble());
            trial.add("Acknowledgement, p99 ms", latency.get("p99").getAsDouble());
        }
    }

    private static double syncs(BalsaCluster cluster) {
        return IntStream.rangeClosed(1, Cluster.BROKERS)
                .mapToObj(broker -> cluster.admin().listDataDirectories(broker))
                .flatMap(List::stream)
                .mapToDouble(DataDirectoryDescription::syncs)
                .sum();
    }
}
