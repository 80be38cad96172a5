package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Alternates between brokers that are scraped and brokers without an HTTP listener. */
@Command(
        name = "metrics",
        description = {
            "The brokers' CPU time per GB with and without metrics.",
            "A trial is a new cluster that takes records at full speed and serves them to a consumer,"
                    + " after a warm-up of the same size."
        })
public final class MetricsCost extends Scenario {
    private static final String WITHOUT = "Without metrics";

    @Option(names = "--records", paramLabel = "N")
    private int records = 1_000_000;

    @Option(names = "--record-size", paramLabel = "BYTES")
    private int recordBytes = 1024;

    @Option(names = "--scrape-interval", paramLabel = "SECONDS")
    private int scrapeSeconds = 5;

    public MetricsCost() {
        super(4);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        runner.alternate("", List.of(WITHOUT, "With metrics"), this::measure);
    }

    private void measure(Trial trial) throws Exception {
        boolean hasMetrics = !trial.subject().equals(WITHOUT);
        List<String> configs = hasMetrics ? List.of() : List.of("http.listener=");
        try (BalsaCluster cluster =
                        new BalsaCluster(trial.directory(), ClusterScenario.BALSA, Cluster.BROKERS, configs);
                ScheduledExecutorService scraper = Executors.newSingleThreadScheduledExecutor()) {
            cluster.start();
            Future<?> scrapes = scraper.scheduleWithFixedDelay(
                    hasMetrics ? () -> scrape(cluster) : () -> {}, 0, scrapeSeconds, TimeUnit.SECONDS);
            int count = trial.scaled(records);
            load(cluster, "warm-up", count);
            double before = Machine.cpuSeconds(cluster.pids());
            load(cluster, "measured", count);
            double cpuSeconds = Machine.cpuSeconds(cluster.pids()) - before;
            if (scrapes.isDone()) {
                throw new IllegalStateException("a scrape failed", scrapes.exceptionNow());
            }
            trial.add("Broker CPU, s/GB", cpuSeconds / (count / 1e9 * recordBytes));
        }
    }

    private void load(BalsaCluster cluster, String topic, int count) throws IOException {
        cluster.perf("produce " + topic + " --warm-up 0 --record-size " + recordBytes + " -n " + count);
        cluster.perf("consume " + topic);
    }

    private static void scrape(BalsaCluster cluster) {
        for (int broker = 1; broker <= Cluster.BROKERS; broker++) {
            cluster.metrics(broker);
        }
    }
}
