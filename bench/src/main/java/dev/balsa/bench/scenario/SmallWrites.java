package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.CpuLimit;
import dev.balsa.bench.runner.ThreadTimes;
import dev.balsa.bench.runner.Trial;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Nearly every record is a batch of its own, so the fixed cost of replicating a batch dominates. */
@Command(
        name = "small-writes",
        description = {
            "The brokers' CPU time per record, by thread, when kcat writes slowly to many partitions. Supports kafka.",
            "A trial is a new cluster, and takes about three minutes."
        })
public final class SmallWrites extends ClusterScenario {
    private static final String TOPIC = "small";

    /** Several periods show whether the cost is still falling. */
    private static final int PERIODS = 3;

    @Option(names = "--partitions", paramLabel = "N")
    private int partitions = 1_000;

    @Option(names = "--rate", paramLabel = "N", description = "Records per second.")
    private int rate = 1_000;

    @Option(names = "--warm-up", paramLabel = "SECONDS")
    private double warmUpSeconds = 120;

    @Option(names = "--seconds", paramLabel = "SECONDS", description = "The measurement. Each third is a sample.")
    private double seconds = 30;

    @Option(names = "--broker-cores", paramLabel = "N", description = CpuLimit.OPTION)
    private int brokerCores = 0;

    public SmallWrites() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        require(rate > 0, "--rate must be positive");
        try (CpuLimit limit = new CpuLimit(brokerCores);
                LogCluster cluster = cluster(trial)) {
            cluster.start();
            cluster.createTopic(TOPIC, partitions, Map.of());
            List<Long> pids = cluster.pids();
            String bootstrap =
                    Objects.requireNonNull(cluster.clientOptions(Client.KAFKA).get("bootstrap.servers"));
            try (PacedKcat kcat = new PacedKcat(bootstrap, TOPIC, rate)) {
                trial.progress("warming up the processes " + pids);
                trial.pause(warmUpSeconds);
                limit.apply(pids);
                for (int period = 0; period < PERIODS; period++) {
                    long before = kcat.acknowledged();
                    ThreadTimes times = ThreadTimes.during(pids, () -> trial.pause(seconds / PERIODS));
                    report(trial, times, kcat.acknowledged() - before);
                }
            }
        }
    }

    private static void report(Trial trial, ThreadTimes times, long records) {
        trial.add("Acknowledged, records/s", records / times.seconds());
        trial.add("CPU of all brokers, us/record", 1e6 * times.cpuSeconds() / records);
        trial.add(
                "Without the JIT compilers, us/record", 1e6 * (times.cpuSeconds() - times.compilerSeconds()) / records);
        times.cpuSecondsByName().entrySet().stream()
                .filter(threads -> threads.getValue() >= times.cpuSeconds() / 100)
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .forEach(threads ->
                        trial.add("Threads `" + threads.getKey() + "`, us/record", 1e6 * threads.getValue() / records));
    }
}
