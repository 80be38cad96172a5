package dev.balsa.bench.compaction;

import dev.balsa.bench.WorkDirectory;
import dev.balsa.bench.compare.KafkaCluster;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.chaos.cluster.ProcessCluster;
import java.util.List;
import java.util.Locale;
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
        System.out.println("| Broker | Keys | Records | Seconds | Quiet p99, ms | p99 while cleaning, ms | Ratio |");
        System.out.println("|---|--:|--:|--:|--:|--:|--:|");
        for (String subject : subjects) {
            CompactionRun.Result result = measure(subject);
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %,d | %,d | %.1f | %.2f | %.2f | %.2f |%n",
                    subject,
                    keys,
                    result.records(),
                    result.seconds(),
                    result.quietP99Ms(),
                    result.cleaningP99Ms(),
                    result.cleaningP99Ms() / result.quietP99Ms());
        }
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
                                    System.getProperty("kafka.classpath", ""),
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
