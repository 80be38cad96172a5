package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.arch.SourceTree.Source;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The result of {@code mvn verify}, which runs the untagged tests, depends neither on speed nor on chance. */
class DeterministicTestsTest {
    /** Shows that the packaged broker starts at all. */
    private static final Path SMOKE_TEST = Path.of("system-tests/src/test/java/dev/balsa/system/SmokeTest.java");

    /** Matches the start of a line that is not a comment. */
    private static final String CODE = "^(?!\\s*(//|/?\\*)).*";

    private static final Pattern TEST = Pattern.compile("^\\s*@(\\w*Test|TestFactory|TestTemplate)\\b");
    private static final Pattern CLASS_TAG = Pattern.compile("^@Tag\\(\"(full|system)\"\\)");
    private static final Pattern REAL_CLUSTER = Pattern.compile(CODE
            + "\\b(LocalBrokers|ProcessCluster|SingleBroker|KafkaTestCluster|RecoveryFixture|AuthorizedCluster"
            + "|SharedCluster|LabCluster|S3Server)\\b");
    private static final Pattern TIME_LIMIT = Pattern.compile(CODE
            + "(\\bassertTimeout|(@Timeout|atMost\\(Duration\\.ofSeconds)\\([1-5]?\\d\\)|atMost\\(Duration\\.ofMillis"
            + "|\\.(get|await|poll)\\(([1-9]|[1-5]\\d), (TimeUnit\\.)?SECONDS"
            + "|\\.(get|await|poll)\\([1-9][\\d_]*, (TimeUnit\\.)?MILLISECONDS)");
    /** An option after whose time a client acts by itself, set to less than a minute. */
    private static final Pattern SHORT_PERIOD = Pattern.compile(CODE
            + "\\b(?i:(linger|delivery.timeout|max.poll.interval|metadata.max.idle)(.ms)?)(_CONFIG, |\", \"?|=)"
            + "([1-9]\\d{0,2}|([1-9]|[1-5]\\d)_?\\d{3})(?![\\d_]| \\*)");

    private static final Pattern RUNNING_CLIENT = Pattern.compile(CODE + "\\bFakeCluster\\b");
    private static final Pattern RANDOM_SEED = Pattern.compile(CODE
            + "(new [\\w.]*\\b(Splittable)?Random\\(\\)|ThreadLocalRandom|Math\\.random|RandomGenerator\\.getDefault"
            + "|((?i:seed)\\w*( =|\",|\\()|Random\\().*(nanoTime\\(|currentTimeMillis\\(|Instant\\.now\\())");
    private static final Pattern OTHER_TAG = Pattern.compile(CODE + "@([\\w.]+\\.)?Tag\\((?!\"(full|system)\"\\))");
    private static final Pattern OTHER_SELECTION =
            Pattern.compile("(-Dgroups=|-DexcludedGroups=|<groups>|<excludedGroups>)"
                    // The assembly's option of the same name holds Maven groups.
                    + "(?!((full|system),?)+(?![\\w,])|dev\\.balsa<)");

    private static final List<Source> JAVA = withoutSamples(SourceTree.java());

    @Test
    void findsUntaggedTests() {
        assertTrue(untagged(JAVA).stream().anyMatch(source -> source.path().equals(SMOKE_TEST)));
    }

    @Test
    void untaggedTestsStartNoRealCluster() {
        List<Source> others = JAVA.stream()
                .filter(source -> !source.path().equals(SMOKE_TEST))
                .toList();
        assertEquals(List.of(), inUntagged(others, REAL_CLUSTER));
    }

    @Test
    void untaggedTestsSetNoTimeLimit() {
        assertEquals(List.of(), inUntagged(JAVA, TIME_LIMIT));
    }

    @Test
    void untaggedTestsGiveClientsNoShortPeriod() {
        List<Source> clientTests = JAVA.stream()
                .filter(source -> !source.find(RUNNING_CLIENT).isEmpty())
                .map(DeterministicTestsTest::withValuesBesideOptions)
                .toList();
        assertFalse(untagged(clientTests).isEmpty());
        assertEquals(List.of(), inUntagged(clientTests, SHORT_PERIOD), "set a long one, and skip it with a TestClock");
    }

    @Test
    void untaggedTestsHaveFixedSeeds() {
        assertEquals(List.of(), inUntagged(JAVA, RANDOM_SEED), "use Long.getLong(\"seed\", 1)");
    }

    @Test
    void onlyFullAndSystemSelectTests() {
        assertEquals(List.of(), SourceTree.findAll(JAVA, OTHER_TAG));
        assertEquals(List.of(), SourceTree.findAll(withoutSamples(SourceTree.text()), OTHER_SELECTION));
    }

    @Test
    void rulesRejectSamplesUnlessTheClassIsTagged() {
        assertRejected(REAL_CLUSTER, "try (var brokers = new LocalBrokers(3)) {");
        assertRejected(TIME_LIMIT, "assertTimeoutPreemptively(LIMIT, this::run);");
        assertRejected(TIME_LIMIT, "await().atMost(Duration.ofSeconds(30)).until(done);");
        assertRejected(TIME_LIMIT, "future.get(5, TimeUnit.SECONDS);");
        assertRejected(TIME_LIMIT, "latch.await(500, MILLISECONDS);");
        assertRejected(SHORT_PERIOD, "Map.of(ProducerConfig.LINGER_MS_CONFIG, 50)");
        assertRejected(SHORT_PERIOD, "Map.of(\"delivery.timeout.ms\", 30_000)");
        assertRejected(RANDOM_SEED, "Random random = new Random();");
        assertRejected(RANDOM_SEED, "var random = new SplittableRandom(System.currentTimeMillis());");
        assertRejected(RANDOM_SEED, "long first = Long.getLong(\"seed\", System.nanoTime());");
        assertRejected(RANDOM_SEED, "static final long SEED = System.nanoTime();");
        assertEquals(List.of(), inUntagged(sample("", "long seed = Long.getLong(\"seed\", 1);"), RANDOM_SEED));
    }

    @Test
    void rulesRejectAStaleTag() {
        assertEquals(
                1, SourceTree.findAll(sample("@Tag(\"long\")", ""), OTHER_TAG).size());
        for (String selection : List.of("-Dgroups=long", "<excludedGroups>system,long</excludedGroups>")) {
            assertTrue(OTHER_SELECTION.matcher(selection).find(), selection);
        }
    }

    /** The formatter may move the value of an option to the next line. */
    private static Source withValuesBesideOptions(Source source) {
        List<String> lines = new ArrayList<>(source.lines());
        for (int i = 0; i + 1 < lines.size(); i++) {
            if (lines.get(i).endsWith("_CONFIG,") || lines.get(i).endsWith(".ms\",")) {
                lines.set(i, lines.get(i) + " " + lines.get(i + 1).strip());
            }
        }
        return new Source(source.path(), lines);
    }

    private static void assertRejected(Pattern rule, String line) {
        assertEquals(1, inUntagged(sample("", line), rule).size(), line);
        assertEquals(List.of(), inUntagged(sample("@Tag(\"full\")", line), rule));
        assertEquals(List.of(), inUntagged(sample("", "// " + line), rule));
    }

    private static List<Source> sample(String annotation, String line) {
        return List.of(new Source(
                Path.of("broker/src/test/java/SampleTest.java"),
                List.of(annotation, "class SampleTest {", "    @Test", "    void runs() {", line, "    }", "}")));
    }

    private static List<String> inUntagged(List<Source> sources, Pattern rule) {
        return SourceTree.findAll(untagged(sources), rule);
    }

    private static List<Source> untagged(List<Source> sources) {
        return sources.stream()
                .filter(source -> source.path().toString().contains("/src/test/") && !source.isUnder("examples"))
                .filter(source -> !source.find(TEST).isEmpty())
                .filter(source -> source.find(CLASS_TAG).isEmpty())
                .toList();
    }

    private static List<Source> withoutSamples(List<Source> sources) {
        return sources.stream()
                .filter(source -> !source.name().equals("DeterministicTestsTest.java"))
                .toList();
    }
}
