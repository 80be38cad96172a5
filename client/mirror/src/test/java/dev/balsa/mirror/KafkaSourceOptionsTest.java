package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaSourceOptionsTest {
    private static void open(Map<String, String> options) {
        try (var scheduler = new ThreadScheduler()) {
            new KafkaSource(scheduler, options).close();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PLAINTEXT | securty.protocol=SSL                    | did you mean security.protocol
            PLAINTEXT | ssl.truststore.location=a               | no effect
            SSL       | sasl.mechanism=SCRAM-SHA-512            | no effect
            SSL       | ssl.ca.location=a                       | did you mean ssl.truststore.location
            SASL_SSL  | sasl.mechanisms=SCRAM-SHA-512           | did you mean sasl.mechanism
            SASL_SSL  | sasl.password=s3cret                    | did you mean sasl.jaas.config
            SASL_SSL  | sasl.jaas.config=a.ScramLoginModule required;          | conflicts
            SASL_SSL  | sasl.jaas.config=a.B required password=a s3cret;       | malformed
            SASL_SSL  | bootstrap.servers=a:s3cret@host:1       | credentials
            PLAINTEXT | bootstrap.servers=a:1,SSL://host:1      | ignore SSL://
            SSL       | bootstrap.servers=SASL_SSL://host:1     | ignore SASL_SSL://
            """)
    void rejectsWhatKafkasClientsWouldIgnore(String protocol, String option, String expected) {
        Map<String, String> options =
                new HashMap<>(Map.of("bootstrap.servers", "host:1", "security.protocol", protocol));
        options.put(option.split("=", 2)[0], option.split("=", 2)[1]);
        String message =
                assertThrows(MirrorException.class, () -> open(options)).getMessage();
        assertTrue(message.contains(expected), message);
        assertFalse(message.contains("s3cret"), message);
    }

    @Test
    void acceptsKafkasOptionsAndResolvesTheirVariables(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("protocol"), "SASL_SSL");
        assertDoesNotThrow(() -> open(Map.of(
                "config.providers", "dir",
                "config.providers.dir.class", "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
                "bootstrap.servers", "SASL_SSL://host:1",
                "security.protocol", "${dir:" + directory + ":protocol}",
                "ssl.provider", "SunJSSE",
                "sasl.mechanism", "SCRAM-SHA-512",
                "sasl.jaas.config", "a.ScramLoginModule required username=\"a\" password=\"b\" tokenauth=true;")));
    }
}
