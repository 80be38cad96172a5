package dev.balsa.system.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.slf4j.LoggerFactory;

/**
 * Compares Balsa with a Kafka broker. System properties: {@code kafka.classpath} names a file with the broker's class
 * path; {@code differential.first} and {@code differential.seeds} select the seeds.
 */
@Tag("full")
@EnabledIfSystemProperty(named = "kafka.classpath", matches = ".+", disabledReason = "run system-tests/differential")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DifferentialTest {
    private static final Path WORK = Path.of("target/differential").toAbsolutePath();
    private static final long FIRST_SEED = Long.getLong("differential.first", 1);
    private static final long SEEDS = Long.getLong("differential.seeds", 40);

    /** Sequences mostly wait for responses, so several run at once. */
    private final ExecutorService threads = Executors.newFixedThreadPool(6);

    private PortingGuide guide;
    private PortedProgram ported;
    private KafkaBroker kafka;
    private BalsaBroker balsa;

    @BeforeAll
    void start() throws Exception {
        // The clients log the errors that the sequences provoke.
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
        guide = new PortingGuide();
        ported = new PortedProgram(guide, WORK.resolve("program"));
        kafka = new KafkaBroker(WORK.resolve("kafka"));
        balsa = new BalsaBroker(WORK.resolve("balsa"));
        // Kafka creates its offsets topic on first use and fails asynchronous commits until it is loaded.
        try (Program program = new KafkaProgram(kafka)) {
            program.execute(new Step.CreateTopic("warm-up", 1, Map.of()));
            program.execute(new Step.OpenConsumer(Map.of("group.id", "warm-up")));
            assertEquals(
                    "{warm-up-0=null}", program.execute(new Step.Committed(List.of(new Step.Partition("warm-up", 0)))));
        }
    }

    @AfterAll
    void stop() throws Exception {
        threads.shutdownNow();
        try (var _ = ported;
                var _ = kafka;
                var _ = balsa) {
            System.out.println("The brokers' logs are in " + WORK);
        }
    }

    @TestFactory
    Stream<DynamicTest> generatedSequencesHaveTheSameOutcomes() {
        System.out.println("Seeds " + FIRST_SEED + " to " + (FIRST_SEED + SEEDS - 1));
        List<DynamicTest> tests = LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .mapToObj(seed -> inBackground("seed " + seed, () -> compare(seed)))
                .toList();
        return tests.stream();
    }

    @TestFactory
    Stream<DynamicTest> deliberateDifferencesStillExist() {
        List<DynamicTest> tests = Stream.of(DeliberateDifference.values())
                .map(difference -> inBackground(difference.name(), () -> demonstrate(difference)))
                .toList();
        return tests.stream();
    }

    private interface Check {
        void run() throws Exception;
    }

    private DynamicTest inBackground(String name, Check check) {
        Future<?> result = threads.submit(() -> {
            check.run();
            return null;
        });
        return DynamicTest.dynamicTest(name, () -> {
            try {
                result.get();
            } catch (ExecutionException e) {
                throw e.getCause();
            }
        });
    }

    private void compare(long seed) throws Exception {
        String title = "seed " + seed + " (system-tests/differential --first " + seed + " --seeds 1)";
        try (Pair pair = new Pair(title)) {
            SequenceGenerator.generate(seed).forEach(pair::expectSame);
        }
    }

    private void demonstrate(DeliberateDifference difference) throws Exception {
        List<Step> steps = difference.example();
        try (Pair pair = new Pair(difference.name())) {
            steps.subList(0, steps.size() - 1).forEach(pair::expectSame);
            Outcomes outcomes = pair.execute(steps.getLast());
            assertEquals(new Outcomes(difference.kafka(), difference.balsa()), outcomes, pair::transcript);
        }
    }

    private record Outcomes(String kafka, String balsa) {}

    /** Executes each step on both systems. */
    private final class Pair implements AutoCloseable {
        private final Program onKafka = new KafkaProgram(kafka);
        private final Program onBalsa = ported.newInstance(balsa);
        private final List<String> lines = new ArrayList<>();

        Pair(String title) throws ReflectiveOperationException {
            lines.add(title);
        }

        void expectSame(Step step) {
            Outcomes outcomes = execute(step);
            if (!guide.translate(outcomes.kafka()).equals(outcomes.balsa())) {
                fail(transcript());
            }
        }

        Outcomes execute(Step step) {
            lines.add(step.toString().replaceAll("x{100,}", "x..."));
            return new Outcomes(execute("Kafka", onKafka, step), execute("Balsa", onBalsa, step));
        }

        private String execute(String system, Program program, Step step) {
            try {
                String outcome = program.execute(step);
                lines.add("    " + system + ": " + outcome);
                return outcome;
            } catch (AssertionError e) {
                return fail(transcript() + "\n    " + system + ": " + e.getMessage(), e);
            }
        }

        String transcript() {
            return String.join("\n", lines);
        }

        @Override
        public void close() {
            try (onKafka) {
                onBalsa.close();
            }
        }
    }
}
