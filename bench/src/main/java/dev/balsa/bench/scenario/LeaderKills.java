package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Trial;
import dev.balsa.chaos.cluster.ProcessCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A partition's outage is its longest gap between acknowledgements. The method is the same for Balsa and Kafka. */
@Command(
        name = "leader-kills",
        description = {
            "The write outage when a leader is killed or frozen. Supports kafka.",
            "One client writes synchronously to each of 12 partitions. Every fourth victim is the active"
                    + " controller, and every ten kills add one freeze and one period without a fault. A kill takes"
                    + " about 6 s for Balsa and 30 s for Kafka."
        })
public final class LeaderKills extends ClusterScenario {
    private static final String TOPIC = "kills";
    private static final int PARTITIONS = 12;
    private static final String ALL_KILLS = "All kills";

    /** Steady traffic before each fault and after recovery. */
    private static final Duration STEADY_PERIOD = Duration.ofMillis(700);

    /** Matches the typical observation window of a kill. */
    private static final Duration CONTROL_PERIOD = Duration.ofMillis(1_800);

    @Option(names = "--kills", paramLabel = "N", description = "Kills per trial.")
    private int kills = 100;

    @Option(names = "--freeze-every", paramLabel = "N", description = "Add a freeze after every N kills.")
    private int freezeEvery = 10;

    @Option(names = "--minutes", paramLabel = "N", description = "Ends a trial early.")
    private int minutes = 60;

    @Option(names = "--warm-up", paramLabel = "SECONDS", description = "The time before the first kill.")
    private int warmUpSeconds = 30;

    @Option(names = "--kafka-client", description = "Write to Balsa with Kafka's producer.")
    private boolean usesKafkaClient;

    /** The gaps of all faults of one kind, in nanoseconds: of the victim's partitions, and of the others. */
    private record Gaps(AtomicInteger faults, Histogram own, Histogram others) {
        Gaps() {
            this(new AtomicInteger(), new Histogram(3), new Histogram(3));
        }
    }

    public LeaderKills() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        require(freezeEvery > 0, "--freeze-every must be positive");
        try (LogCluster cluster = cluster(trial, ProcessCluster.NO_LEADER_BALANCING)) {
            cluster.start();
            cluster.createTopic(TOPIC, PARTITIONS, Map.of());
            cluster.awaitRecovery(1, TOPIC);
            Client client = usesKafkaClient ? Client.KAFKA : cluster.client();
            try (ProbeLoad load =
                    ProbeLoad.sequential(client.producer(cluster.clientOptions(client)), TOPIC, PARTITIONS)) {
                trial.pause(warmUpSeconds);
                load.awaitAcknowledgedAfter(System.nanoTime());
                new Series(trial, cluster, load).run(kills, freezeEvery, minutes);
            }
        }
    }

    /** The faults of one trial. */
    private static final class Series {
        private final Trial trial;
        private final LogCluster cluster;
        private final ProbeLoad load;
        private final Map<String, Gaps> gapsByFault = new TreeMap<>();

        Series(Trial trial, LogCluster cluster, ProbeLoad load) {
            this.trial = trial;
            this.cluster = cluster;
            this.load = load;
        }

        void run(int kills, int freezeEvery, int minutes) throws Exception {
            long startNanos = System.nanoTime();
            for (int number = 0; number < kills && Await.secondsSince(startNanos) < 60.0 * minutes; number++) {
                if (number % 10 == 4) {
                    load.resetGaps();
                    Await.pause(CONTROL_PERIOD);
                    collect("No fault", _ -> false);
                }
                inject(number % 4 == 3 ? elected(cluster::controller) : leaderOf(number % PARTITIONS), false);
                if ((number + 1) % freezeEvery == 0) {
                    inject(leaderOf(number % PARTITIONS), true);
                }
            }
            gapsByFault.forEach((fault, gaps) -> {
                trial.add(fault + ": samples", gaps.faults().get());
                trial.add(fault + ": its partitions", gaps.own());
                trial.add(fault + ": partitions of other leaders", gaps.others());
            });
            trial.add("Failed writes", (double) load.failures());
        }

        private int leaderOf(int partition) throws Exception {
            return elected(() -> cluster.leaders(TOPIC).get(partition));
        }

        private static int elected(Callable<Integer> broker) throws Exception {
            Await.untilRemote("the end of an election", () -> broker.call() > 0);
            return broker.call();
        }

        private void inject(int victim, boolean isFreeze) throws Exception {
            List<Integer> leaders = cluster.leaders(TOPIC);
            IntPredicate isOwn = partition -> leaders.get(partition) == victim;
            boolean isController = cluster.controller() == victim;
            load.resetGaps();
            Await.pause(STEADY_PERIOD);
            if (isFreeze) {
                cluster.signal("STOP", victim);
            } else {
                cluster.kill(victim);
            }
            // Responses that were in flight may still arrive after the process has stopped.
            load.awaitAcknowledgedAfter(System.nanoTime() + STEADY_PERIOD.toNanos());
            trial.progress("broker " + victim + (isFreeze ? " frozen" : " killed") + ", longest gap in ms: "
                    + Report.format(load.longestGapMs(_ -> true)));
            if (isFreeze) {
                collect("Leader frozen", isOwn);
                cluster.signal("CONT", victim);
            } else {
                collect(isController ? "Leader and active controller killed" : "Leader killed", isOwn);
                collect(ALL_KILLS, isOwn);
                cluster.restart(victim);
            }
            cluster.awaitRecovery(victim, TOPIC);
        }

        private void collect(String fault, IntPredicate isOwn) {
            Gaps gaps = gapsByFault.computeIfAbsent(fault, _ -> new Gaps());
            gaps.faults().incrementAndGet();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                (isOwn.test(partition) ? gaps.own() : gaps.others()).recordValue(load.longestGapNanos(partition));
            }
        }
    }
}
