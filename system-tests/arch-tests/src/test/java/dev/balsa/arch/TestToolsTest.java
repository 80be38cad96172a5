package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.arch.SourceTree.Source;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Test tools stay out of the jars that a broker loads, and the mutant compiler stays out of the distribution. */
class TestToolsTest {
    private static final List<String> SERVER = List.of("broker", "raft", "log-store");
    private static final Pattern COMMENT = Pattern.compile("(?ms)^ */\\*.*?\\*/|^ *//.*?$");
    private static final Pattern CLASS_NAME = Pattern.compile("\\b[A-Z]\\w+");

    /** The test kit's entry point. It needs the package-private classes that assemble a broker. */
    private static final String EMBEDDED_BROKER = "EmbeddedBroker";

    private static final List<Source> SOURCES = SourceTree.text();

    /** Reads sources, since a class file does not show the use of a constant. */
    @Test
    void everyServerClassIsUsedByTheProduct() {
        Set<String> unused = new TreeSet<>();
        Set<String> used = new HashSet<>();
        for (Source source : SOURCES) {
            boolean isServer = SERVER.stream().anyMatch(source::isUnder);
            if (!source.path().toString().contains("/src/main/") || !(isServer || source.isUnder("cli"))) {
                continue;
            }
            String ownName = source.name().replace(".java", "");
            if (isServer && source.name().matches("[A-Z]\\w*[.]java")) {
                unused.add(ownName);
            }
            // Resources count as users, because they register the providers of services.
            CLASS_NAME
                    .matcher(COMMENT.matcher(text(source)).replaceAll(""))
                    .results()
                    .map(MatchResult::group)
                    .filter(name -> !name.equals(ownName))
                    .forEach(used::add);
        }
        unused.removeAll(used);
        assertEquals(Set.of(EMBEDDED_BROKER), unused, "move a class that only tests use to chaos-tests/test-support");
    }

    /** The distribution consists of the runtime dependencies of {@code deploy}. */
    @Test
    void onlyTestsDependOnTheMutantCompiler() {
        assertEquals(Set.of(), modulesThatNeedAtRuntime("balsa-mutant-compiler"));
        assertEquals(
                List.of(),
                SourceTree.findAll(
                        SOURCES.stream()
                                .filter(source -> source.path().toString().contains("/src/main/"))
                                .filter(source -> !source.isUnder("chaos-tests/mutant-compiler"))
                                .toList(),
                        Pattern.compile("dev[.]balsa[.]mutation|javax[.]tools")));
    }

    @Test
    void onlyTheClusterSimulatorNeedsTestSupportAtRuntime() {
        assertEquals(Set.of("chaos-tests"), modulesThatNeedAtRuntime("balsa-test-support"));
    }

    @Test
    void theTestKitDoesNotNeedTheChaosHarness() {
        assertEquals(Set.of("bench", "deploy"), modulesThatNeedAtRuntime("balsa-chaos-tests"));
    }

    private static Set<String> modulesThatNeedAtRuntime(String artifact) {
        return SOURCES.stream()
                .filter(source ->
                        source.name().equals("pom.xml") && source.path().getParent() != null)
                .filter(pom -> dependencies(pom)
                        .anyMatch(dependency -> dependency.contains(">" + artifact + "<")
                                && !dependency.contains("<scope>test</scope>")))
                .map(pom -> pom.path().getParent().toString())
                .collect(Collectors.toSet());
    }

    private static Stream<String> dependencies(Source pom) {
        return Pattern.compile("(?s)<dependency>.*?</dependency>")
                .matcher(text(pom))
                .results()
                .map(MatchResult::group);
    }

    private static String text(Source source) {
        return String.join("\n", source.lines());
    }
}
