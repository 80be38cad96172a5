package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.ApiTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Keeps the table of the compatibility page equal to the served APIs. {@code -Ddocs.rewrite=true} updates it. */
class CompatibilityPageTest {
    private static final Path PAGE = Path.of("../../docs/reference/kafka-compatibility.md");
    private static final String BEGIN = "<!-- generated: apis -->\n";
    private static final String END = "<!-- end of generated -->";

    @Test
    void listsExactlyTheServedApis() throws IOException {
        String page = Files.readString(PAGE);
        String expected =
                page.substring(0, page.indexOf(BEGIN) + BEGIN.length()) + table() + page.substring(page.indexOf(END));
        if (Boolean.getBoolean("docs.rewrite")) {
            Files.writeString(PAGE, expected);
        } else {
            assertEquals(expected, page, "run this test with -Ddocs.rewrite=true");
        }
    }

    private static String table() {
        ApiTable apis = Apis.table();
        StringBuilder text = new StringBuilder("| Key | API | Balsa | Kafka | Notes |\n|---|---|---|---|---|\n");
        for (ApiHandler<?> api : apis.all()) {
            ApiKeys key = api.key();
            text.append("| %d | %s | %d-%d | %d-%d | %s |\n"
                    .formatted(
                            key.id,
                            key.name,
                            api.minVersion(),
                            api.maxVersion(),
                            key.messageType.lowestSupportedVersion(),
                            key.latestVersion(false),
                            api.note()));
        }
        String missing = ApiKeys.brokerApis().stream()
                .filter(key -> key.hasValidVersion() && !key.clusterAction && apis.find(key.id) == null)
                .map(key -> key.name)
                .collect(Collectors.joining(", "));
        return text + "\nNot served: " + missing + ".\n";
    }
}
