package dev.balsa.bench.compare;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** {@code bench/compare}: see there. */
public final class Comparison {
    private static final int KAFKA_PORT = 30_000;
    private static final int NATS_PORT = 30_200;
    private static final Duration SETTLE = Duration.ofSeconds(2);
    private static final long RUN_PATIENCE_SECONDS = 300;

    /**
     * Loads whose code is compiled late in brokers: readers keep few threads busy, and a thousand partitions leave compilers no
     * processor. Ten are warmed up alike, since the two are compared with each other.
     */
    private static final Set<Scenario> SLOW_TO_WARM = EnumSet.of(Scenario.READ, Scenario.TEN, Scenario.THOUSAND);

    /** They keep code busy that large batches for few partitions hardly use: at a steady pace every record is a request and a sync. */
    private static final Set<Scenario> NEED_OWN_WARM_UP = EnumSet.of(Scenario.THOUSAND, Scenario.STEADY, Scenario.READ);

    private static final int LONGER_WARM_UP = 3;

    /** Checkpoints come every few seconds with a thousand partitions, and take as long. They have to be in it as often as in the long run. */
    private static final Set<Scenario> OVER_CHECKPOINTS = EnumSet.of(Scenario.TEN, Scenario.THOUSAND);

    private static final int LONGER_RUN = 3;

    /** How long and how often. */
    private record Plan(
            String name,
            int rounds,
            double brokerWarmUpSeconds,
            double warmUpSeconds,
            double seconds,
            List<Scenario> scenarios) {
        static Plan quick() {
            List<Scenario> scenarios = new ArrayList<>(List.of(Scenario.values()));
            scenarios.removeAll(List.of(Scenario.TEN, Scenario.THOUSAND));
            return new Plan("quick", 1, 45, 20, 10, scenarios);
        }

        static Plan full() {
            return new Plan("full", 3, 60, 20, 20, List.of(Scenario.values()));
        }

        Plan only(List<Scenario> wanted) {
            return new Plan(name, rounds, brokerWarmUpSeconds, warmUpSeconds, seconds, wanted);
        }

        Plan inRounds(int count) {
            return new Plan(name, count, brokerWarmUpSeconds, warmUpSeconds, seconds, scenarios);
        }
    }

    private final Plan plan;
    private final Path work;
    private final Findings found = new Findings();

    private Comparison(Plan plan, Path work) {
        this.plan = plan;
        this.work = work;
    }

    public static void main(String[] arguments) throws Exception {
        List<String> given = List.of(arguments);
        Plan plan = given.contains("--full") ? Plan.full() : Plan.quick();
        int only = given.indexOf("--only");
        if (only >= 0) {
            plan = plan.only(scenarios(given.get(only + 1)));
        }
        int rounds = given.indexOf("--rounds");
        if (rounds >= 0) {
            plan = plan.inRounds(Integer.parseInt(given.get(rounds + 1)));
        }
        Path work = Path.of(System.getProperty("compare.work"));
        Comparison comparison = new Comparison(plan, work);
        comparison.run();
        String slowSync = System.getenv("SLOW_SYNC_US");
        String title = plan.name() + " run"
                + (slowSync == null ? "" : ", every sync of both systems slowed down by " + slowSync + " us");
        MarkdownReport report = new MarkdownReport(comparison.found, title);
        String text = String.join(System.lineSeparator(), report.lines());
        System.out.println(text);
        Files.writeString(work.resolve("report.md"), text);
        if (given.contains("--docs")) {
            Path docs = Path.of(System.getProperty("compare.root")).resolve("docs");
            report.writeInto(docs.resolve("benchmarks.md"), slowSync == null ? "measured" : "slow sync");
            if (slowSync == null) {
                report.writePlots(docs);
            }
        }
    }

    /** Ends the process if one of them is unknown. */
    private static List<Scenario> scenarios(String names) {
        List<String> wanted = List.of(names.split(",", -1));
        List<String> known =
                Arrays.stream(Scenario.values()).map(Scenario::name).toList();
        if (!known.containsAll(wanted)) {
            System.err.println("error: --only takes names out of " + String.join(",", known) + ", not " + names);
            System.exit(2);
        }
        return wanted.stream().map(Scenario::valueOf).toList();
    }

    private void run() throws IOException {
        String kafkaJars = Files.readString(work.resolve("kafka.classpath")).strip();
        try (Cluster balsa = new BalsaCluster(work.resolve("balsa").toAbsolutePath());
                Cluster kafka = new KafkaCluster(work.resolve("kafka").toAbsolutePath(), kafkaJars, KAFKA_PORT);
                Cluster nats = new NatsCluster(work.resolve("nats").toAbsolutePath(), NATS_PORT)) {
            found.add(Probes.take(work));
            balsa.start();
            kafka.start();
            Map<Contender.Maker, Cluster> clusters = new EnumMap<>(Contender.Maker.class);
            clusters.put(Contender.Maker.BALSA, balsa);
            clusters.put(Contender.Maker.KAFKA, kafka);
            boolean wantsNats = plan.scenarios().stream()
                    .anyMatch(scenario -> scenario.contenders().contains(Contender.NATS));
            if (wantsNats && NatsCluster.isInstalled()) {
                nats.start();
                clusters.put(Contender.Maker.NATS, nats);
            } else if (wantsNats) {
                System.err.println("NATS is left out: no nats-server is on the PATH;"
                        + " Debian's package of that name puts it into /usr/sbin");
            }
            Patience.pause(SETTLE);
            for (Contender contender : List.of(Contender.BALSA, Contender.KAFKA, Contender.NATS)) {
                Cluster cluster = clusters.get(contender.maker());
                if (cluster != null) {
                    warmUp(cluster, contender);
                }
            }
            for (int round = 0; round < plan.rounds(); round++) {
                for (Scenario scenario : plan.scenarios()) {
                    List<Contender> order = new ArrayList<>(scenario.contenders());
                    if (round % 2 == 1) {
                        Collections.reverse(order);
                    }
                    for (Contender contender : order) {
                        Cluster cluster = clusters.get(contender.maker());
                        if (cluster != null) {
                            measure(round, scenario, contender, cluster);
                        }
                    }
                }
                found.add(Probes.take(work));
            }
        }
    }

    /** Brokers whose code is not compiled yet would be measured as what they are not. */
    private void warmUp(Cluster cluster, Contender contender) throws IOException {
        List<Scenario> loads = new ArrayList<>(List.of(Scenario.KIB, Scenario.SMALL));
        NEED_OWN_WARM_UP.stream().filter(plan.scenarios()::contains).forEach(loads::add);
        loads.removeIf(scenario -> !scenario.contenders().contains(contender));
        for (Scenario scenario : loads) {
            String topic = ("warm-up-" + scenario.name() + "-" + contender.name()).toLowerCase(Locale.ROOT);
            cluster.createTopic(topic, scenario.partitions(), contender.topicOptions());
            client(
                    scenario,
                    contender,
                    cluster,
                    topic,
                    work.resolve(topic + ".properties"),
                    plan.brokerWarmUpSeconds() * (SLOW_TO_WARM.contains(scenario) ? LONGER_WARM_UP : 1),
                    1);
            cluster.deleteTopic(topic);
            Patience.pause(SETTLE);
        }
    }

    /** A run that fails leaves a gap in the table and says so; the others still count. */
    private void measure(int round, Scenario scenario, Contender contender, Cluster cluster) throws IOException {
        String topic = (scenario.name() + "-" + contender.name() + "-" + round).toLowerCase(Locale.ROOT);
        emptyCaches();
        found.addLoad(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        cluster.createTopic(topic, scenario.partitions(), contender.topicOptions());
        Path file = work.resolve(topic + ".properties");
        Files.deleteIfExists(file);
        int exit = client(
                scenario,
                contender,
                cluster,
                topic,
                file,
                // At full speed compilers get little of two processors, and are a third of what a client takes after
                // twenty seconds.
                plan.warmUpSeconds() * (scenario.isPaced() ? 1 : LONGER_WARM_UP),
                plan.seconds() * (OVER_CHECKPOINTS.contains(scenario) ? LONGER_RUN : 1));
        if (exit == 0 && Files.exists(file)) {
            RunResult result = RunResult.read(file);
            found.add(scenario, contender, result);
            System.err.printf(
                    Locale.ROOT,
                    "round %d  %-12s %-20s %,9.0f records/s  p50 %8.2f ms  p99 %8.2f ms  CPU s/GB: brokers %.1f, client %.1f  stolen %.1f %%%n",
                    round + 1,
                    scenario,
                    contender,
                    result.recordsPerSecond(),
                    result.ackP50(),
                    result.ackP99(),
                    result.brokerCpuPerGb(),
                    result.clientCpuPerGb(),
                    result.stolenPercent());
        } else {
            System.err.printf("round %d  %s %s failed, see %s.log%n", round + 1, scenario, contender, topic);
        }
        cluster.deleteTopic(topic);
        Patience.pause(SETTLE);
    }

    /**
     * What the run before left in memory gets to the disk. Otherwise gigabytes of it, Kafka's above all, would be written while
     * the next contender waits for its syncs.
     */
    private static void emptyCaches() throws IOException {
        Process sync = new ProcessBuilder("sync").inheritIO().start();
        try {
            if (!sync.waitFor(RUN_PATIENCE_SECONDS, TimeUnit.SECONDS) || sync.exitValue() != 0) {
                throw new IOException("the disk does not get to an end with what is to be written");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            sync.destroyForcibly();
        }
    }

    private int client(
            Scenario scenario,
            Contender contender,
            Cluster cluster,
            String topic,
            Path file,
            double warmUpSeconds,
            double seconds)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms512m",
                "-Xmx512m",
                "-XX:+UseG1GC",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-DBALSA_LOG_LEVEL=error",
                "-cp",
                System.getProperty("java.class.path"),
                ClientRun.class.getName(),
                scenario.name(),
                contender.name(),
                cluster.bootstrap(),
                topic,
                Double.toString(warmUpSeconds),
                Double.toString(seconds),
                file.toString()));
        cluster.pids().forEach(pid -> command.add(Long.toString(pid)));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(work.resolve(topic + ".log").toFile())
                .start();
        try {
            if (!process.waitFor(RUN_PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                return -1;
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
