package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An event loop sends no pings while it loads classes, which can cost a busy broker its leaderships. */
@Tag("full")
class FirstRequestTest {
    private static final int MAX_CLASSES = 40;
    private static final String RECORDING = "classes.jfr";

    @Test
    void firstRequestLoadsFewKafkaClassesOnTheEventLoop(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        FreshBroker.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertTrue(child.waitFor(KafkaTestCluster.TIMEOUT), "the broker's JVM did not exit");
            assertEquals(0, child.exitValue(), Files.readString(output));
        } finally {
            child.destroyForcibly();
        }

        List<String> loaded = RecordingFile.readAllEvents(directory.resolve(RECORDING)).stream()
                .filter(event -> event.getThread().getJavaName().startsWith("balsa-net"))
                .map(event -> event.getClass("definedClass").getName())
                .filter(name -> name.startsWith("org.apache.kafka."))
                .toList();
        assertTrue(!loaded.isEmpty() && loaded.size() <= MAX_CLASSES, loaded.size() + " classes: " + loaded);
    }

    /** Serves one request in a JVM that has not used Kafka's classes yet, and records which thread loads them. */
    static final class FreshBroker {
        /** Version 0 of ApiVersions. Encoding it with Kafka's classes would load them on this thread. */
        private static final String REQUEST = "0000000a0012000000000001ffff";

        private FreshBroker() {}

        public static void main(String[] arguments) throws Exception {
            Path directory = Path.of(arguments[0]);
            try (var cluster = new KafkaTestCluster(directory, 1, Map.of());
                    var recording = new Recording()) {
                recording.enable("jdk.ClassDefine").withoutStackTrace();
                recording.start();
                try (var client = new RawClient(cluster.kafkaPort(1))) {
                    client.send(HexFormat.of().parseHex(REQUEST));
                    assertNotNull(client.receiveOrClosed());
                }
                recording.dump(directory.resolve(RECORDING));
            }
        }
    }
}
