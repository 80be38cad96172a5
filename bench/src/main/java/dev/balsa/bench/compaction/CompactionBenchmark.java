package dev.balsa.bench.compaction;

import dev.balsa.bench.WorkDirectory;
import dev.balsa.bench.compare.KafkaCluster;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.chaos.cluster.ProcessCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The entry point of {@code bench/compaction}. */
public final class CompactionBenchmark {
    @Option(names = "--keys")
    private int keys = 20_000_000;

    @Parameters
    private List<String> subjects = List.of("balsa", "kafka");

    private CompactionBenchmark() {}

    public static void main(String[] arguments) throws Exception {
        CommandLine.populateCommand(new CompactionBenchmark(), arguments).run();
    }

    private void run() throws Exception {
        System.out.println(
                "| Broker | Keys | Seconds | Records/s | Quiet p50 / p99 / max, ms | While cleaning, ms | Ratio of p99 |");
        System.out.println("|---|--:|--:|--:|--:|--:|--:|");
        Map<String, Double> seconds = new HashMap<>();
        for (String subject : subjects) {
            CompactionRun.Result result = measure(subject);
            seconds.put(subject, result.seconds());
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %,d | %.1f | %,.0f | %s | %s | %.2f |%n",
                    subject,
                    keys,
                    result.seconds(),
                    result.records() / result.seconds(),
                    summary(result.quiet()),
                    summary(result.cleaning()),
                    ms(result.cleaning(), 99) / ms(result.quiet(), 99));
        }
        Double balsa = seconds.get("balsa");
        Double kafka = seconds.get("kafka");
        if (balsa != null && kafka != null) {
            System.out.printf(Locale.ROOT, "%nBalsa cleans %.2f times as fast as Kafka.%n", kafka / balsa);
        }
    }

    private static String summary(Histogram nanos) {
        return String.format(Locale.ROOT, "%.2f / %.2f / %.0f", ms(nanos, 50), ms(nanos, 99), ms(nanos, 100));
    }

    private static double ms(Histogram nanos, double percentile) {
        return nanos.getValueAtPercentile(percentile) / 1e6;
    }

    private CompactionRun.Result measure(String subject) throws Exception {
        try (WorkDirectory work = WorkDirectory.temporary("balsa-compaction")) {
            return switch (subject) {
                case "balsa" -> {
                    try (ProcessCluster broker =
                            ProcessCluster.in(work.path(), 1, List.of("journal.preallocate=true"))) {
                        broker.up();
                        yield new CompactionRun(broker.kafkaBootstrap(), keys).run();
                    }
                }
                case "kafka" -> {
                    // The default pause of 15 s between the cleaner's checks would count as cleaning time.
                    try (PortBlock ports = PortBlock.reserve();
                            KafkaCluster broker = new KafkaCluster(
                                    work.path(),
                                    Files.readString(Path.of(System.getProperty("kafka.classpath", "")))
                                            .strip(),
                                    ports.first(),
                                    1,
                                    List.of("log.cleaner.backoff.ms=100"),
                                    KafkaCluster.BENCHMARK_JVM_OPTIONS)) {
                        broker.start();
                        yield new CompactionRun(broker.bootstrap(), keys).run();
                    }
                }
                default -> throw new IllegalArgumentException("unknown subject " + subject + "; use balsa or kafka");
            };
        }
    }
}
