package dev.balsa.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Checks the broker's JVM options against the JVM that runs the tests. */
class BrokerOptionsTest {
    private static final Path OPTIONS = Path.of("..", "deploy", "src", "dist", "conf", "server.options");

    static final class Silent {
        private Silent() {}

        public static void main(String[] arguments) {}
    }

    @Test
    void jvmAcceptsOptionsWithoutWarnings() throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "@" + OPTIONS,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Silent.class.getName())
                .redirectErrorStream(true)
                .start();
        assertEquals("", new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        assertEquals(0, process.onExit().join().exitValue());
    }
}
