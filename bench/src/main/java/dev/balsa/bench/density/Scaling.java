package dev.balsa.bench.density;

import dev.balsa.chaos.simulated.SimulatedScale;
import dev.balsa.chaos.simulated.SimulatedScale.Traffic;
import java.util.List;
import java.util.Map;

/** {@code bench/scaling [BROKERS...]}: reports the idle traffic and failover time of simulated clusters. */
public final class Scaling {
    private static final long SEED = 1;
    private static final int PARTITIONS_PER_BROKER = 300;
    private static final int MAX_PARTITIONS_PER_TOPIC = 2_000;

    private Scaling() {}

    public static void main(String[] arguments) {
        Report report = new Report();
        try {
            for (String brokers : arguments.length == 0 ? List.of("3", "10", "30", "100") : List.of(arguments)) {
                report.begin(brokers + " brokers");
                measure(Integer.parseInt(brokers), report);
            }
        } finally {
            System.out.print(report.table());
        }
    }

    private static void measure(int brokers, Report report) {
        SimulatedScale cluster = new SimulatedScale(
                SEED, brokers, started -> System.err.println("started " + started + " of " + brokers + " brokers"));
        int partitions = brokers * PARTITIONS_PER_BROKER;
        report.add("Partitions", partitions);
        add(report, "Without partitions", total(cluster.idleTraffic()));
        for (int left = partitions; left > 0; left -= MAX_PARTITIONS_PER_TOPIC) {
            System.err.println(left + " partitions left to create");
            cluster.createTopic(Math.min(left, MAX_PARTITIONS_PER_TOPIC));
        }
        Map<String, Traffic> idle = cluster.idleTraffic();
        add(report, "With idle partitions", total(idle));
        idle.forEach(
                (method, traffic) -> add(report, "of which " + method.substring(method.lastIndexOf('.') + 1), traffic));
        report.add("Until all partitions have a leader after a kill, simulated ms", (double) cluster.failOver());
    }

    private static Traffic total(Map<String, Traffic> byMethod) {
        return byMethod.values().stream().reduce(Traffic.NONE, Traffic::plus);
    }

    private static void add(Report report, String name, Traffic traffic) {
        report.add(name + ", messages/s per broker", traffic.messages());
        report.add(name + ", KiB/s per broker", traffic.bytes() / 1024);
    }
}
