package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Queues, tiering, backups and mirrors plug into the core, which does not know them. */
class FeatureIsolationTest {
    private static final String BROKER = "dev.balsa.broker.";
    private static final List<String> FEATURES = List.of("queue", "tiering", "backup", "mirror");
    private static final Pattern FEATURE_NAME =
            Pattern.compile(Pattern.quote(BROKER) + "(" + String.join("|", FEATURES) + ")\\.");
    private static final Pattern PACKAGE = Pattern.compile("^package ([\\w.]+);", Pattern.MULTILINE);

    /** The composition root and the protocol adapters, which may use any feature. */
    private static final List<String> EDGE = List.of(BROKER + "server", BROKER + "grpc", "dev.balsa.kafka");

    /** The package of a user, and the feature that it uses. */
    private record Use(String user, String feature) implements Comparable<Use> {
        @Override
        public int compareTo(Use other) {
            return toString().compareTo(other.toString());
        }
    }

    /** All other uses, with their reasons. */
    private static final Map<Use, String> EXCEPTIONS = Map.of(
            new Use(BROKER + "frontend", "queue"),
            "BrokerApi hands the feature's APIs to the protocol adapters",
            new Use(BROKER + "frontend", "backup"),
            "BrokerApi hands the feature's API to the protocol adapters",
            new Use(BROKER + "frontend", "mirror"),
            "BrokerApi hands the feature's API to the protocol adapters",
            new Use(BROKER + "backup", "queue"),
            "a backup captures the queues before their records, and releases their locks",
            new Use(BROKER + "backup", "tiering"),
            "a backup shares the tiered segments, and the scrub repairs them",
            new Use("dev.balsa.cli.log", "queue"),
            "balsa log dump names the feature's kind of entry",
            new Use("dev.balsa.cli.log", "tiering"),
            "balsa log dump names the feature's kind of entry",
            new Use("dev.balsa.chaos.workload", "queue"),
            "the workload of share sessions uses the feature's requests",
            new Use("dev.balsa.chaos.simulated", "queue"),
            "simulated clients call the feature's API directly",
            new Use("dev.balsa.chaos.simulated", "tiering"),
            "the simulator looks up the objects of tiered segments");

    /** Reads the sources, because class files lack the imports of inlined constants and of Javadoc. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "broker/src/main/java/dev/balsa/broker/partition",
                "broker/src/main/java/dev/balsa/broker/replication",
                "raft/src/main",
                "log-store/src/main"
            })
    void coreNamesNoFeature(String directory) {
        List<SourceTree.Source> sources = SourceTree.java().stream()
                .filter(source -> source.isUnder(directory))
                .toList();
        assertFalse(sources.isEmpty(), directory + " has moved");
        assertEquals(List.of(), SourceTree.findAll(sources, FEATURE_NAME));
    }

    /** Also fails for an exception that is no longer needed. */
    @Test
    void everyOtherUseOfAFeatureHasAReason() {
        Set<Use> uses = Stream.concat(
                        Product.CLASSES.stream().flatMap(FeatureIsolationTest::uses),
                        SourceTree.java().stream()
                                .filter(source -> source.path().toString().contains("/src/main/"))
                                .flatMap(FeatureIsolationTest::uses))
                .filter(use -> !use.user().equals(BROKER + use.feature()))
                .filter(use -> EDGE.stream().noneMatch(root -> isIn(use.user(), root)))
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(new TreeSet<>(EXCEPTIONS.keySet()), uses);
    }

    /** Finds uses that need no import, such as a call on a returned object. */
    private static Stream<Use> uses(JavaClass type) {
        return FEATURES.stream()
                .filter(feature -> type.getDirectDependenciesFromSelf().stream()
                        .anyMatch(dependency -> isIn(dependency.getTargetClass().getPackageName(), BROKER + feature)))
                .map(feature -> new Use(user(type.getPackageName()), feature));
    }

    /** Covers the modules that are not on this test's class path, such as the test kit and the benchmarks. */
    private static Stream<Use> uses(SourceTree.Source source) {
        String text = String.join("\n", source.lines());
        Matcher declaration = PACKAGE.matcher(text);
        String user = user(declaration.find() ? declaration.group(1) : "");
        return FEATURE_NAME.matcher(text).results().map(name -> new Use(user, name.group(1)));
    }

    /** All packages of a feature count as one user. */
    private static String user(String packageName) {
        return FEATURES.stream()
                .map(feature -> BROKER + feature)
                .filter(root -> isIn(packageName, root))
                .findFirst()
                .orElse(packageName);
    }

    private static boolean isIn(String packageName, String root) {
        return (packageName + ".").startsWith(root + ".");
    }
}
