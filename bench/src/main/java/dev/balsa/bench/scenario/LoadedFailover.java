package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.Elections;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.CpuLimit;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.ThreadTimes;
import dev.balsa.bench.runner.Trial;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Kills a broker of a cluster that has many partitions and no spare CPU. */
@Command(
        name = "loaded-failover",
        description = {
            "The write outage and the elections after kill -9 of a saturated broker. Supports kafka.",
            "One topic of up to 1,000 partitions is written, and the others are idle. A trial is a new cluster, also"
                    + " measures its idle CPU time, and takes four to seven minutes."
        })
public final class LoadedFailover extends ClusterScenario {
    /** Responses that a broker has sent before its end may reach the client's callbacks this much later. */
    private static final Duration IN_FLIGHT = Duration.ofSeconds(2);

    /** With the default of 32 MiB, the batches of leaderless partitions would block the writes to the others. */
    private static final int BUFFER_BYTES = 256 << 20;

    @Option(names = "--partitions", paramLabel = "N")
    private int partitions = 4_000;

    @Option(names = "--rate", paramLabel = "N", description = "Records per second.")
    private int rate = 2_000;

    @Option(
            names = "--client",
            paramLabel = "CLIENT",
            description = "The producer for Balsa: ${COMPLETION-CANDIDATES}.")
    private Client client = Client.KAFKA;

    @Option(
            names = "--settle-seconds",
            paramLabel = "SECONDS",
            description = "The pause before idle CPU time is measured for half as long. 0 skips both.")
    private double settleSeconds = 20;

    @Option(names = "--warm-up", paramLabel = "SECONDS")
    private double warmUpSeconds = 120;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            description = "The observation before the kill, and after recovery.")
    private double seconds = 15;

    @Option(names = "--give-up", paramLabel = "SECONDS", description = "Ends the wait for recovery from the kill.")
    private double giveUpSeconds = 180;

    @Option(names = "--return", description = "Also measure the restart of the killed broker.")
    private boolean restarts;

    @Option(names = "--broker-cores", paramLabel = "N", description = CpuLimit.OPTION)
    private int brokerCores = 1;

    public LoadedFailover() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        require(rate > 0, "--rate must be positive");
        Topics topics = Topics.of(trial.scaled(partitions));
        try (CpuLimit limit = new CpuLimit(brokerCores);
                LogCluster cluster = cluster(trial)) {
            cluster.start();
            topics.create(trial, cluster);
            // Kafka names leaders before they have created their logs. This waits for them.
            cluster.elections(_ -> true);
            if (settleSeconds > 0) {
                trial.pause(settleSeconds);
                ThreadTimes.during(cluster.pids(), () -> trial.pause(settleSeconds / 2))
                        .addLoad(trial, "Idle");
            }
            Duration interval = Duration.ofSeconds(topics.partitionsEach()).dividedBy(rate);
            try (ProbeLoad load =
                    ProbeLoad.paced(producer(cluster), topics.middle(), topics.partitionsEach(), interval)) {
                trial.pause(warmUpSeconds);
                load.awaitAcknowledgedAfter(System.nanoTime());
                limit.apply(cluster.pids());
                Periods periods = new Periods(trial, cluster, topics, load);
                periods.withoutFault();
                Await.untilRemote("an active controller", () -> cluster.controller() > 0);
                // The loss of the active controller would add a delay to some trials only.
                int victim = cluster.controller() == 2 ? 3 : 2;
                periods.kill(victim);
                if (restarts) {
                    periods.restart(victim, limit);
                }
                trial.add("Failed writes", (double) load.failures());
            }
        }
    }

    private Client.Producer producer(LogCluster cluster) {
        Client chosen = client == Client.KAFKA ? client : cluster.client();
        Map<String, String> options = new HashMap<>(cluster.clientOptions(chosen));
        options.put("buffer.memory", Integer.toString(BUFFER_BYTES));
        return chosen.producer(options);
    }

    /** The measured periods of one trial. */
    private final class Periods {
        private final Trial trial;
        private final LogCluster cluster;
        private final Topics topics;
        private final ProbeLoad load;

        Periods(Trial trial, LogCluster cluster, Topics topics, ProbeLoad load) {
            this.trial = trial;
            this.cluster = cluster;
            this.topics = topics;
            this.load = load;
        }

        void withoutFault() throws Exception {
            Elections before = cluster.elections(_ -> true);
            load.resetGaps();
            double ownBefore = Machine.ownCpuSeconds();
            ThreadTimes times = ThreadTimes.during(cluster.pids(), () -> trial.pause(seconds));
            times.addLoad(trial, "No fault");
            trial.add(
                    "No fault: CPU of the client, % of a core",
                    100 * (Machine.ownCpuSeconds() - ownBefore) / times.seconds());
            addGaps("No fault", _ -> true);
            cluster.elections(_ -> true).since(before).addTo(trial, "No fault");
        }

        void kill(int victim) throws Exception {
            long needed = partitionsLedBy(leader -> leader == victim);
            List<Integer> leaders = cluster.leaders(topics.middle());
            Elections before = cluster.elections(broker -> broker != victim);
            load.resetGaps();
            cluster.kill(victim);
            long killNanos = System.nanoTime();
            awaitOrGiveUp(killNanos, () -> silentSince(killNanos + IN_FLIGHT.toNanos()) == 0);
            // Further elections may unseat the new leaders.
            trial.pause(seconds);
            IntPredicate isMissing = leader -> leader == victim || leader < 0;
            long lateNanos = System.nanoTime() - IN_FLIGHT.toNanos();
            awaitOrGiveUp(killNanos, () -> silentSince(lateNanos) == 0 && partitionsLedBy(isMissing) == 0);
            addGaps("Kill", _ -> true);
            addGaps("Kill, the victim's partitions", partition -> leaders.get(partition) == victim);
            trial.add("Kill: gaps that had not ended", (double) silentSince(lateNanos));
            trial.add("Kill: elections needed", (double) needed);
            cluster.elections(broker -> broker != victim).since(before).addTo(trial, "Kill");
            trial.add("Kill: partitions left without a leader", (double) partitionsLedBy(isMissing));
        }

        void restart(int victim, CpuLimit limit) throws Exception {
            Elections before = cluster.elections(broker -> broker != victim);
            load.resetGaps();
            trial.time("Return: until in sync", () -> {
                cluster.restart(victim);
                limit.apply(cluster.pids());
                cluster.awaitRecovery(victim, topics.middle());
            });
            trial.pause(seconds);
            load.awaitAcknowledgedAfter(System.nanoTime());
            addGaps("Return", _ -> true);
            cluster.elections(_ -> true).since(before).addTo(trial, "Return");
            trial.add("Return: leaderships regained", (double) partitionsLedBy(leader -> leader == victim));
        }

        private void awaitOrGiveUp(long killNanos, Callable<Boolean> condition) throws Exception {
            while (Await.secondsSince(killNanos) < giveUpSeconds && !condition.call()) {
                Await.pause(Duration.ofSeconds(1));
            }
        }

        private long silentSince(long nanos) {
            return topics.partitionsEach() - load.acknowledgedAfter(nanos);
        }

        private long partitionsLedBy(IntPredicate leaders) throws Exception {
            long count = 0;
            for (String topic : topics.names()) {
                count += cluster.leaders(topic).stream().filter(leaders::test).count();
            }
            return count;
        }

        private void addGaps(String period, IntPredicate isIncluded) {
            long[] nanos = IntStream.range(0, topics.partitionsEach())
                    .filter(isIncluded)
                    .mapToLong(load::longestGapNanos)
                    .sorted()
                    .toArray();
            if (nanos.length > 0) {
                trial.add(period + ": longest gap, s", nanos[nanos.length - 1] / 1e9);
                trial.add(period + ": gap of the median partition, s", nanos[nanos.length / 2] / 1e9);
            }
        }
    }
}
