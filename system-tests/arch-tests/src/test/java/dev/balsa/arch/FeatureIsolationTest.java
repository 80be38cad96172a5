package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Queues, tiering and backups plug into the core, which does not know them. */
class FeatureIsolationTest {
    private static final String BROKER = "dev.balsa.broker.";
    private static final List<String> FEATURES = List.of("queue", "tiering", "backup");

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
            new Use(BROKER + "frontend", "queue"), "BrokerApi hands the feature's APIs to the protocol adapters",
            new Use(BROKER + "frontend", "backup"), "BrokerApi hands the feature's API to the protocol adapters",
            new Use(BROKER + "backup", "queue"),
                    "a backup captures the queues before their records, and releases their locks",
            new Use(BROKER + "backup", "tiering"), "a backup shares the tiered segments, and the scrub repairs them",
            new Use("dev.balsa.cli.log", "queue"), "balsa log dump names the feature's kind of entry",
            new Use("dev.balsa.cli.log", "tiering"), "balsa log dump names the feature's kind of entry");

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
        Pattern feature = Pattern.compile(Pattern.quote(BROKER) + "(" + String.join("|", FEATURES) + ")\\.");
        assertEquals(List.of(), SourceTree.findAll(sources, feature));
    }

    /** Also fails for an exception that is no longer needed. The simulator may look into any part of a broker. */
    @Test
    void everyOtherUseOfAFeatureHasAReason() {
        Set<Use> uses = Product.CLASSES.stream()
                .filter(type -> Stream.concat(EDGE.stream(), Stream.of("dev.balsa.chaos"))
                        .noneMatch(root -> isIn(type, root)))
                .flatMap(FeatureIsolationTest::uses)
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(new TreeSet<>(EXCEPTIONS.keySet()), uses);
    }

    private static Stream<Use> uses(JavaClass type) {
        String user = FEATURES.stream()
                .map(feature -> BROKER + feature)
                .filter(root -> isIn(type, root))
                .findFirst()
                .orElse(type.getPackageName());
        return FEATURES.stream()
                .filter(feature -> !user.equals(BROKER + feature))
                .filter(feature -> type.getDirectDependenciesFromSelf().stream()
                        .anyMatch(dependency -> isIn(dependency.getTargetClass(), BROKER + feature)))
                .map(feature -> new Use(user, feature));
    }

    private static boolean isIn(JavaClass type, String root) {
        return (type.getPackageName() + ".").startsWith(root + ".");
    }
}
