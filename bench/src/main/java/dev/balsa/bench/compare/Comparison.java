package dev.balsa.bench.compare;

import dev.balsa.bench.Await;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Benchmarks Balsa against Kafka and NATS. See {@code bench/compare} for usage. */
public final class Comparison {
    private static final int KAFKA_PORT = 30_000;
    private static final int NATS_PORT = 30_200;
    private static final Duration SETTLE = Duration.ofSeconds(2);
    private static final long RUN_TIMEOUT_SECONDS = 300;

    /**
     * Scenarios with slow JIT warm-up on the broker: reads keep few threads busy, and 1,000 partitions starve the
     * compiler of CPU. TEN is included because it is the baseline for THOUSAND. Transactions call each method too
     * rarely to reach the JIT's thresholds sooner.
     */
    private static final Set<Scenario> SLOW_TO_WARM =
            EnumSet.of(Scenario.READ, Scenario.TEN, Scenario.THOUSAND, Scenario.TRANSACTIONS_16);

    /**
     * Scenarios whose hot paths the default warm-up misses. At a steady rate, for example, every record is a request
     * and an fsync.
     */
    private static final Set<Scenario> NEED_OWN_WARM_UP = EnumSet.of(Scenario.THOUSAND, Scenario.STEADY, Scenario.READ);

    private static final int WARM_UP_FACTOR = 3;

    /** With 1,000 partitions, checkpoints start every few seconds and last as long, so the run must span several. */
    private static final Set<Scenario> SPAN_CHECKPOINTS = EnumSet.of(Scenario.TEN, Scenario.THOUSAND);

    private static final int DURATION_FACTOR = 3;

    /**
     * The scenarios, durations and number of rounds.
     *
     * @param brief whether to run only Balsa and tuned Kafka, and to warm up brokers with one load
     */
    private record Plan(
            String name,
            boolean brief,
            int rounds,
            double brokerWarmUpSeconds,
            double warmUpSeconds,
            double seconds,
            List<Scenario> scenarios) {
        static Plan named(List<String> arguments) {
            // Filling the topic to read also warms up the brokers for producing.
            List<Scenario> produceAndConsume = List.of(Scenario.READ, Scenario.KIB);
            if (arguments.contains("--smoke")) {
                return new Plan("smoke", true, 1, 1, 1, 5, produceAndConsume);
            }
            if (arguments.contains("--brief")) {
                return new Plan("brief", true, 1, 15, 8, 10, produceAndConsume);
            }
            return arguments.contains("--full") ? full() : quick();
        }

        static Plan quick() {
            List<Scenario> scenarios = new ArrayList<>(List.of(Scenario.values()));
            scenarios.removeAll(List.of(Scenario.TEN, Scenario.THOUSAND));
            return new Plan("quick", false, 1, 45, 20, 10, scenarios);
        }

        static Plan full() {
            return new Plan("full", false, 3, 60, 20, 20, List.of(Scenario.values()));
        }

        Plan only(List<Scenario> wanted) {
            return new Plan(name, brief, rounds, brokerWarmUpSeconds, warmUpSeconds, seconds, wanted);
        }

        Plan withRounds(int count) {
            return new Plan(name, brief, count, brokerWarmUpSeconds, warmUpSeconds, seconds, scenarios);
        }
    }

    private final Plan plan;
    private final Path work;
    private final boolean usesKafkaClient;
    private final ComparisonResults results = new ComparisonResults();
    private @Nullable Certificates certificates;

    private Comparison(Plan plan, Path work, boolean usesKafkaClient) {
        this.usesKafkaClient = usesKafkaClient;
        this.plan = plan;
        this.work = work;
    }

    public static void main(String[] arguments) throws Exception {
        List<String> given = List.of(arguments);
        Plan plan = Plan.named(given);
        boolean tls = given.contains("--tls");
        boolean usesKafkaClient = given.contains("--kafka-client");
        if (given.contains("--docs") && (tls || usesKafkaClient || plan.brief())) {
            System.err.println("error: --docs rewrites the plaintext gRPC results of --quick or --full; omit it");
            System.exit(2);
        }
        int only = given.indexOf("--only");
        if (only >= 0) {
            plan = plan.only(scenarios(given.get(only + 1)));
        }
        int rounds = given.indexOf("--rounds");
        if (rounds >= 0) {
            plan = plan.withRounds(Integer.parseInt(given.get(rounds + 1)));
        }
        Path work = Path.of(System.getProperty("compare.work"));
        Comparison comparison = new Comparison(plan, work, usesKafkaClient);
        comparison.run(tls);
        String slowSync = System.getenv("SLOW_SYNC_US");
        String title = "Profile `" + plan.name() + "`" + (tls ? ", with mutual TLS on every connection" : "")
                + (usesKafkaClient ? ", with Kafka's client on both systems" : "")
                + (slowSync == null ? "" : ", with " + slowSync + " us added to every fsync");
        MarkdownReport report = new MarkdownReport(comparison.results, title);
        String text = String.join(System.lineSeparator(), report.linesWithTargets(comparison.targets(tls)));
        System.out.println(text);
        Files.writeString(work.resolve("report.md"), text);
        if (given.contains("--docs")) {
            Path docs = Path.of(System.getProperty("compare.root")).resolve("docs");
            report.writeInto(
                    docs.resolve("reference/benchmark-results.md"), slowSync == null ? "measured" : "slow sync");
            if (slowSync == null) {
                report.writePlots(docs.resolve("images"));
            }
        }
    }

    private List<Ratio> targets(boolean tls) {
        if (usesKafkaClient) {
            return Ratio.withKafkaClient(results);
        }
        return tls ? Ratio.withTls(results) : Ratio.all(results);
    }

    /** Exits the process if a name is unknown. */
    private static List<Scenario> scenarios(String names) {
        List<String> wanted = Arrays.stream(names.split(",", -1))
                .flatMap(name -> name.equals("TRANSACTIONS")
                        ? Arrays.stream(Scenario.values())
                                .filter(Scenario::isTransactional)
                                .map(Scenario::name)
                        : Stream.of(name))
                .toList();
        List<String> known =
                Arrays.stream(Scenario.values()).map(Scenario::name).toList();
        if (!known.containsAll(wanted)) {
            System.err.println("error: --only accepts " + String.join(",", known) + " and TRANSACTIONS, not " + names);
            System.exit(2);
        }
        return wanted.stream().map(Scenario::valueOf).toList();
    }

    private void run(boolean tls) throws IOException {
        String kafkaJars = Files.readString(work.resolve("kafka.classpath")).strip();
        try (BalsaCluster balsa = new BalsaCluster(work.resolve("balsa").toAbsolutePath(), tls);
                Cluster kafka = new KafkaCluster(
                        work.resolve("kafka").toAbsolutePath(), kafkaJars, KAFKA_PORT, balsa.certificates());
                Cluster nats = new NatsCluster(work.resolve("nats").toAbsolutePath(), NATS_PORT)) {
            results.add(Probes.take(work));
            certificates = balsa.certificates();
            balsa.start();
            kafka.start();
            Map<Contender.Product, Cluster> clusters = new EnumMap<>(Contender.Product.class);
            clusters.put(Contender.Product.BALSA, balsa);
            clusters.put(Contender.Product.KAFKA, kafka);
            boolean wantsNats = !tls
                    && !plan.brief()
                    && plan.scenarios().stream()
                            .anyMatch(scenario -> scenario.contenders().contains(Contender.NATS));
            if (wantsNats && NatsCluster.isInstalled()) {
                nats.start();
                clusters.put(Contender.Product.NATS, nats);
            } else if (wantsNats) {
                System.err.println(
                        "Skipping NATS: nats-server is not on the PATH (the Debian package installs it in /usr/sbin)");
            }
            Await.pause(SETTLE);
            for (Contender contender : List.of(Contender.BALSA, Contender.KAFKA, Contender.NATS)) {
                Cluster cluster = clusters.get(contender.product());
                if (cluster != null) {
                    warmUp(cluster, contender);
                }
            }
            for (int round = 0; round < plan.rounds(); round++) {
                for (Scenario scenario : plan.scenarios()) {
                    List<Contender> order = new ArrayList<>(scenario.contenders());
                    if (plan.brief()) {
                        boolean wantsFsync = usesKafkaClient && order.contains(Contender.KAFKA_FSYNC);
                        order.retainAll(List.of(Contender.BALSA, wantsFsync ? Contender.KAFKA_FSYNC : Contender.KAFKA));
                    }
                    if (round % 2 == 1) {
                        Collections.reverse(order);
                    }
                    for (Contender contender : order) {
                        Cluster cluster = clusters.get(contender.product());
                        if (cluster != null) {
                            measure(round, scenario, contender, cluster);
                        }
                    }
                }
                results.add(Probes.take(work));
            }
        }
    }

    /** Warms up the brokers' JIT, so that results reflect the steady state. */
    private void warmUp(Cluster cluster, Contender contender) throws IOException {
        List<Scenario> loads = new ArrayList<>();
        if (!plan.scenarios().stream().allMatch(Scenario::isTransactional)) {
            loads.addAll(List.of(Scenario.KIB, Scenario.SMALL));
        }
        if (plan.scenarios().stream().anyMatch(Scenario::isTransactional)) {
            loads.add(Scenario.TRANSACTIONS_16);
        }
        NEED_OWN_WARM_UP.stream().filter(plan.scenarios()::contains).forEach(loads::add);
        loads.removeIf(scenario -> !scenario.contenders().contains(contender));
        for (Scenario scenario : plan.brief() ? List.of(Scenario.KIB) : loads) {
            String topic = ("warm-up-" + scenario.name() + "-" + contender.name()).toLowerCase(Locale.ROOT);
            cluster.createTopic(topic, scenario.partitions(), contender.topicOptions());
            runClient(
                    scenario,
                    contender,
                    cluster,
                    topic,
                    work.resolve(topic + ".properties"),
                    plan.brokerWarmUpSeconds() * (SLOW_TO_WARM.contains(scenario) ? WARM_UP_FACTOR : 1),
                    1);
            cluster.deleteTopic(topic);
            Await.pause(SETTLE);
        }
    }

    /** A failed run is reported and leaves a gap in the table; the comparison continues. */
    private void measure(int round, Scenario scenario, Contender contender, Cluster cluster) throws IOException {
        String topic = (scenario.name() + "-" + contender.name() + "-" + round).toLowerCase(Locale.ROOT);
        flushPageCache();
        results.addLoad(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        cluster.createTopic(topic, scenario.partitions(), contender.topicOptions());
        Path file = work.resolve(topic + ".properties");
        Files.deleteIfExists(file);
        int exit = runClient(
                scenario,
                contender,
                cluster,
                topic,
                file,
                // At full load on two cores, the JIT still accounts for a third of the client's CPU time after 20
                // seconds.
                plan.warmUpSeconds() * (scenario.isPaced() ? 1 : WARM_UP_FACTOR),
                plan.seconds() * (SPAN_CHECKPOINTS.contains(scenario) ? DURATION_FACTOR : 1));
        if (exit == 0 && Files.exists(file)) {
            RunResult result = RunResult.read(file);
            results.add(scenario, contender, result);
            System.err.printf(
                    Locale.ROOT,
                    "round %d  %-15s %-20s %,9.0f records/s  p50 %8.2f ms  p99 %8.2f ms  CPU s/GB: brokers %.1f, client %.1f  stolen %.1f %%%n",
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
        Await.pause(SETTLE);
    }

    /**
     * Flushes the previous run's dirty pages. Writing back gigabytes, mostly Kafka's, would otherwise slow the next
     * run's fsyncs.
     */
    private static void flushPageCache() throws IOException {
        Process sync = new ProcessBuilder("sync").inheritIO().start();
        try {
            if (!sync.waitFor(RUN_TIMEOUT_SECONDS, TimeUnit.SECONDS) || sync.exitValue() != 0) {
                throw new IOException("sync failed or timed out");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            sync.destroyForcibly();
        }
    }

    private int runClient(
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
                "-D" + ClientRun.KAFKA_CLIENT + "=" + usesKafkaClient,
                "-D" + ClientRun.CERTIFICATES + "=" + (certificates == null ? "" : certificates.directory()),
                "-cp",
                System.getProperty("java.class.path"),
                ClientRun.class.getName(),
                scenario.name(),
                contender.name(),
                usesKafkaClient && cluster instanceof BalsaCluster balsa ? balsa.kafkaBootstrap() : cluster.bootstrap(),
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
            if (!process.waitFor(RUN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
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
