package dev.balsa.system.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The checks of the comparison that need no broker. */
class KnownDifferenceTest {
    @Test
    void compatibilityPageListsExactlyTheKnownDifferences() throws IOException {
        List<String> subjects = Files.readAllLines(Path.of("../docs/reference/kafka-compatibility.md")).stream()
                .dropWhile(line -> !line.equals("## Differences in responses"))
                .dropWhile(line -> !line.startsWith("|---"))
                .skip(1)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.split("\\|")[1].strip())
                .toList();
        assertEquals(
                Stream.of(KnownDifference.values())
                        .map(KnownDifference::subject)
                        .toList(),
                subjects);
    }

    @Test
    void everyDifferenceButTheOrderIsFound() {
        JsonObject kafka = Request.json("topics: [{name: a, size: 1}, {name: b, error_code: NONE}, {name: c}]");
        JsonObject balsa = Request.json("topics: [{name: b, error_code: OTHER}, {name: a, size: 2}]");
        assertEquals(
                List.of(".topics.size: 1 / 2", ".topics.error_code: NONE / OTHER", ".topics: present / absent"),
                Differences.between(kafka, balsa));
    }
}
