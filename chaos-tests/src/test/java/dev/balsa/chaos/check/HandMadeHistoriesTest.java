package dev.balsa.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.chaos.history.HistoryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks small handwritten histories. In each header, {@code expect} lists every anomaly with the lines that prove its
 * first occurrence, and {@code void} marks an inconclusive run.
 */
class HandMadeHistoriesTest {
    private static final Path ROOT = Path.of("src/test/resources/histories");

    static List<Path> files() {
        try (Stream<Path> files = Files.walk(ROOT)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @MethodSource("files")
    void findsExpectedAnomalies(Path file) throws IOException {
        JsonObject header = header(file);
        CheckResult checkResult = HistoryChecker.check(HistoryFile.open(file));
        Map<String, List<Long>> found = new TreeMap<>();
        for (Verdict.Found verdict : checkResult.found()) {
            found.put(verdict.anomaly().text(), verdict.examples().getFirst().lines());
        }
        assertEquals(expected(header), found, () -> header.get("about").getAsString());
        CheckResult.Outcome outcome = !found.isEmpty()
                ? CheckResult.Outcome.FAILED
                : header.has("void") ? CheckResult.Outcome.VOID : checkResult.outcome();
        assertEquals(
                outcome, checkResult.outcome(), () -> checkResult.voidReasons().toString());
        if (header.has("void")) {
            assertEquals(
                    1,
                    checkResult.voidReasons().size(),
                    () -> checkResult.voidReasons().toString());
        } else if (found.isEmpty()) {
            assertEquals(
                    CheckResult.Outcome.PASSED,
                    checkResult.outcome(),
                    () -> checkResult.voidReasons().toString());
        }
    }

    @Test
    void everyAnomalyHasPositiveAndNegativeExamples() throws IOException {
        Set<Anomaly> withPositive = EnumSet.noneOf(Anomaly.class);
        Set<Anomaly> withNegative = EnumSet.noneOf(Anomaly.class);
        for (Path file : files()) {
            Map<String, List<Long>> expected = expected(header(file));
            String folder = String.valueOf(file.getParent().getFileName());
            for (Anomaly anomaly : Anomaly.values()) {
                if (anomaly.text().equals(folder)) {
                    (expected.containsKey(folder) ? withPositive : withNegative).add(anomaly);
                }
            }
        }
        assertEquals(EnumSet.allOf(Anomaly.class), withPositive);
        assertEquals(EnumSet.allOf(Anomaly.class), withNegative);
        assertTrue(files().size() >= 60);
    }

    /** A clean history must not pass merely because a checker did not run. */
    @ParameterizedTest
    @MethodSource("files")
    void everyAnomalyHasAVerdict(Path file) throws IOException {
        List<Anomaly> checked = HistoryChecker.check(HistoryFile.open(file)).verdicts().stream()
                .map(Verdict::anomaly)
                .toList();
        assertEquals(List.of(Anomaly.values()), checked);
    }

    private static JsonObject header(Path file) throws IOException {
        return JsonParser.parseString(Files.readAllLines(file).getFirst()).getAsJsonObject();
    }

    private static Map<String, List<Long>> expected(JsonObject header) {
        Map<String, List<Long>> expected = new TreeMap<>();
        header.getAsJsonObject("expect").entrySet().forEach(entry -> {
            List<Long> lines = new ArrayList<>();
            for (JsonElement line : entry.getValue().getAsJsonArray()) {
                lines.add(line.getAsLong());
            }
            expected.put(entry.getKey(), lines);
        });
        return expected;
    }
}
