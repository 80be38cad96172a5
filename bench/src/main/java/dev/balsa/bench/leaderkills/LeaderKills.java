package dev.balsa.bench.leaderkills;

import dev.balsa.bench.Await;
import dev.balsa.bench.WorkDirectory;
import dev.balsa.bench.compare.KafkaCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * {@code bench/leader-kills N [--kafka M] [--kafka-client] [--warm-up S] [--minutes T] [--output FILE]}: measures
 * failover with three brokers and twelve partitions, each written sequentially with acks=all. Kills a leader N times or
 * until the time limit; every fourth victim is the active controller. Every ten kills add one freeze and one control
 * trial. A partition's unavailability is its longest gap between acknowledgements.
 */
public final class LeaderKills {
    private static final int PARTITIONS = 12;
    private static final int KAFKA_PORT = 24_292;
    /** Lets client and broker startup work finish. */
    private static final Duration DEFAULT_WARM_UP = Duration.ofSeconds(30);
    /** Steady traffic before each fault and after recovery. */
    private static final Duration STEADY_PERIOD = Duration.ofMillis(700);

    /** Matches the typical observation window of a kill. */
    private static final Duration CONTROL_DURATION =
            STEADY_PERIOD.multipliedBy(2).plusMillis(400);

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ClusterUnderTest cluster;
    private final List<PartitionProbe> probes = new ArrayList<>();
    private final KillTable table;
    private final PrintStream progress = System.err;

    private LeaderKills(ClusterUnderTest cluster) {
        this.cluster = cluster;
        this.table = new KillTable(cluster.name());
    }

    public static void main(String[] arguments) throws IOException {
        int kills = 100;
        int kafkaKills = 0;
        int minutes = 60;
        Duration warmUp = DEFAULT_WARM_UP;
        Path output = null;
        boolean usesKafkaClient = false;
        for (int i = 0; i < arguments.length; i++) {
            switch (arguments[i]) {
                case "--kafka" -> kafkaKills = Integer.parseInt(arguments[++i]);
                case "--kafka-client" -> usesKafkaClient = true;
                case "--warm-up" -> warmUp = Duration.ofSeconds(Integer.parseInt(arguments[++i]));
                case "--minutes" -> minutes = Integer.parseInt(arguments[++i]);
                case "--output" -> output = Path.of(arguments[++i]);
                default -> kills = Integer.parseInt(arguments[i]);
            }
        }
        List<String> lines = new ArrayList<>(KillTable.HEAD);
        try (WorkDirectory work = WorkDirectory.temporary("balsa-leader-kills")) {
            if (kills > 0) {
                lines.addAll(rows(
                        new BalsaUnderTest(work.path().resolve("balsa"), usesKafkaClient), warmUp, kills, minutes));
            }
            if (kafkaKills > 0) {
                String jars = Files.readString(Path.of(System.getProperty("kafka.classpath", "kafka.classpath")))
                        .strip();
                Path home = work.path().resolve("kafka");
                lines.addAll(rows(
                        new KafkaUnderTest(new KafkaCluster(home, jars, KAFKA_PORT)), warmUp, kafkaKills, minutes));
            }
        }
        String text = String.join(System.lineSeparator(), lines) + System.lineSeparator();
        System.out.print(text);
        if (output != null) {
            Files.writeString(output, text);
        }
    }

    private static List<String> rows(ClusterUnderTest cluster, Duration warmUp, int kills, int minutes)
            throws IOException {
        try (cluster) {
            LeaderKills run = new LeaderKills(cluster);
            run.measure(warmUp, kills, minutes);
            return run.table.rows();
        }
    }

    private void measure(Duration warmUp, int kills, int minutes) throws IOException {
        cluster.start(PARTITIONS);
        try {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                probes.add(new PartitionProbe(partition, cluster));
            }
            Await.pause(warmUp);
            long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
            for (int number = 0; number < kills && System.nanoTime() - deadlineNanos < 0; number++) {
                if (number % 10 == 4) {
                    runControl(number + 1);
                }
                int victim = number % 4 == 3 ? controller() : leaderOf(number % PARTITIONS);
                runTrial(number + 1, victim, false);
                if (number % 10 == 9) {
                    runTrial(number + 1, leaderOf(number % PARTITIONS), true);
                }
            }
        } finally {
            probes.forEach(PartitionProbe::close);
        }
    }

    private int controller() throws IOException {
        Await.untilRemote("active controller", TIMEOUT, () -> cluster.controller() > 0);
        return cluster.controller();
    }

    private int leaderOf(int partition) throws IOException {
        Await.untilRemote(
                "leader of partition " + partition,
                TIMEOUT,
                () -> cluster.leaders().containsKey(partition));
        return cluster.leaders().getOrDefault(partition, -1);
    }

    private void runTrial(int number, int victim, boolean isFreeze) throws IOException {
        Map<Integer, Integer> leaders = cluster.leaders();
        boolean isController = cluster.controller() == victim;
        probes.forEach(PartitionProbe::reset);
        Await.pause(STEADY_PERIOD);
        long startNanos = System.nanoTime();
        if (isFreeze) {
            cluster.freeze(victim);
        } else {
            cluster.kill(victim);
        }
        // In-flight responses may still arrive after the process has stopped.
        long faultNanos = System.nanoTime();
        Await.untilRemote("acknowledgement of every partition", TIMEOUT, () -> allAckedAfter(faultNanos));
        Await.pause(STEADY_PERIOD);
        Trial trial = collectGaps(kind(isFreeze, isController), victim, leaders);
        if (isFreeze) {
            cluster.thaw(victim);
        } else {
            cluster.restart(victim);
        }
        cluster.awaitRecovery(victim);
        table.add(trial);
        progress.printf(
                Locale.ROOT,
                "%s %d: broker %d, %s: its %d partitions unavailable for up to %.0f ms, %d others for up "
                        + "to %.0f ms; recovered after %.1f s%n",
                cluster.name(),
                number,
                victim,
                trial.kind().text(),
                trial.ownGapsMs().size(),
                trial.ownWorstMs(),
                trial.otherGapsMs().size(),
                trial.otherWorstMs(),
                (System.nanoTime() - startNanos) / 1e9);
    }

    private void runControl(int number) throws IOException {
        probes.forEach(PartitionProbe::reset);
        Await.pause(CONTROL_DURATION);
        Trial control = new Trial(
                Trial.Kind.CONTROL,
                List.of(),
                probes.stream().map(PartitionProbe::longestGapMs).toList());
        table.add(control);
        progress.printf(
                Locale.ROOT,
                "%s %d: control, %d partitions with gaps of up to %.0f ms%n",
                cluster.name(),
                number,
                control.otherGapsMs().size(),
                control.otherWorstMs());
    }

    private static Trial.Kind kind(boolean isFreeze, boolean isController) {
        if (isFreeze) {
            return Trial.Kind.FROZEN;
        }
        return isController ? Trial.Kind.LEADER_AND_CONTROLLER : Trial.Kind.LEADER;
    }

    private Trial collectGaps(Trial.Kind kind, int victim, Map<Integer, Integer> leaders) {
        List<Double> own = new ArrayList<>();
        List<Double> others = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            boolean isOwn = leaders.getOrDefault(partition, -1) == victim;
            (isOwn ? own : others).add(probes.get(partition).longestGapMs());
        }
        return new Trial(kind, own, others);
    }

    private boolean allAckedAfter(long sinceNanos) {
        return probes.stream().allMatch(probe -> {
            Long last = probe.lastNanos();
            return last != null && last - sinceNanos > 0;
        });
    }
}
