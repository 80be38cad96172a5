package dev.balsa.bench.scenario;

import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.chaos.simulated.SimulatedScale;
import dev.balsa.chaos.simulated.SimulatedScale.Traffic;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Runs in the cluster simulator, so the counts do not depend on the machine or its load. */
@Command(
        name = "scaling",
        description = {
            "The idle traffic and failover time of simulated clusters with 300 partitions per broker.",
            "100 brokers take about 15 minutes of CPU time and 12 GiB of memory."
        })
public final class Scaling extends Scenario {
    private static final long SEED = 1;
    private static final int PARTITIONS_PER_BROKER = 300;
    private static final int MAX_PARTITIONS_PER_TOPIC = 2_000;

    @Parameters(paramLabel = "BROKERS")
    private List<Integer> sizes = List.of(3, 10, 30, 100);

    public Scaling() {
        super(1);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        for (int brokers : sizes) {
            runner.alternate("", List.of(brokers + " brokers"), trial -> measure(trial, brokers));
        }
    }

    private static void measure(Trial trial, int brokers) {
        SimulatedScale cluster = new SimulatedScale(SEED, brokers, started -> trial.progress("started " + started));
        int partitions = brokers * trial.scaled(PARTITIONS_PER_BROKER);
        trial.add("Partitions", partitions);
        add(trial, "Without partitions", total(cluster.idleTraffic()));
        for (int left = partitions; left > 0; left -= MAX_PARTITIONS_PER_TOPIC) {
            trial.progress(left + " partitions left to create");
            cluster.createTopic(Math.min(left, MAX_PARTITIONS_PER_TOPIC));
        }
        Map<String, Traffic> idle = cluster.idleTraffic();
        add(trial, "With idle partitions", total(idle));
        idle.forEach(
                (method, traffic) -> add(trial, "of which " + method.substring(method.lastIndexOf('.') + 1), traffic));
        trial.add("Until all partitions have a leader after a kill, simulated ms", (double) cluster.failOver());
    }

    private static Traffic total(Map<String, Traffic> byMethod) {
        return byMethod.values().stream().reduce(Traffic.NONE, Traffic::plus);
    }

    private static void add(Trial trial, String name, Traffic traffic) {
        trial.add(name + ", messages/s per broker", traffic.messages());
        trial.add(name + ", KiB/s per broker", traffic.bytes() / 1024);
    }
}
