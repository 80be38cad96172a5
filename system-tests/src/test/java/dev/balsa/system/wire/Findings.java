package dev.balsa.system.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.protocol.ApiKeys;

/** The results of all sequences of a run, with the shortest example of each kind of difference. Thread-safe. */
final class Findings {
    private final Map<String, List<String>> unknown = new TreeMap<>();
    private final Set<KnownDifference> unseen = EnumSet.allOf(KnownDifference.class);
    private final Map<ApiKeys, Set<Integer>> versions = new EnumMap<>(ApiKeys.class);
    private int compared;

    synchronized void onCompared(Request request) {
        compared++;
        versions.computeIfAbsent(request.api(), _ -> new TreeSet<>()).add(request.maxVersion());
    }

    synchronized void add(String difference, List<String> transcript) {
        KnownDifference.explaining(difference)
                .ifPresentOrElse(
                        unseen::remove,
                        () -> unknown.merge(
                                difference,
                                List.copyOf(transcript),
                                (old, next) -> old.size() <= next.size() ? old : next));
    }

    synchronized void assertNoneUnknown(Path report) throws IOException {
        System.out.println("Compared " + compared + " responses of " + versions.size() + " APIs");
        List<String> lines = new ArrayList<>();
        unknown.forEach((difference, transcript) -> {
            lines.add("== " + difference);
            lines.addAll(transcript);
        });
        Files.write(report, lines);
        assertTrue(
                unknown.isEmpty(),
                "Kafka / Balsa differ; the seeds and requests are in " + report + "\n"
                        + String.join("\n", unknown.keySet()));
    }

    synchronized void assertComplete() {
        assertEquals(Set.of(), unseen, "known differences that no longer occur");
        versions.forEach((api, seen) -> assertEquals(
                api.latestVersion(false) - api.oldestVersion() + 1, seen.size(), "versions of " + api + ": " + seen));
    }
}
