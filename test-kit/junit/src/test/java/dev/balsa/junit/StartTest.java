package dev.balsa.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shell scripts stand in for the distribution. */
class StartTest {
    @TempDir
    private Path home;

    @Test
    void missingDistributionNamesTheRemedy() {
        assertStartFails(Map.of("PATH", home.toString()), "balsa is not on the PATH; set the environment variable");
        assertStartFails(Map.of("BALSA_HOME", home.toString()), home + "/bin/balsa is not an executable file; set");
    }

    @Test
    void propertyWinsOverVariableAndPath() throws IOException {
        Path balsa = install("");
        Properties properties = new Properties();
        assertEquals(balsa, new Settings(properties, Map.of("PATH", "/missing:" + balsa.getParent())).command());
        properties.setProperty("balsa.home", home.toString());
        assertEquals(balsa, new Settings(properties, Map.of("BALSA_HOME", "/missing")).command());
    }

    @Test
    void failedStartShowsTheErrorOutput() throws IOException {
        install("echo \"error: $*\" >&2; exit 2");
        assertStartFails(
                Map.of("BALSA_HOME", home.toString()),
                "exited with status 2:\nerror: test-cluster --brokers 1 --processes --config a=b");
    }

    @Test
    void silentClusterTimesOutAndIsEnded() throws IOException {
        var process = ClusterProcess.start(install("read -r line"), ClusterOptions.DEFAULT);
        try (process) {
            var failure = assertThrows(TestClusterException.class, () -> process.awaitControl(Duration.ZERO));
            assertTrue(failure.getMessage().contains("was not ready"), failure.getMessage());
        }
        assertFalse(process.isAlive());
    }

    @Test
    void warningsMayPrecedeTheAddresses() throws IOException {
        Path balsa = install("echo warning; echo '{\"control\":\"http://host:1\"}'; read -r line");
        try (var process = ClusterProcess.start(balsa, ClusterOptions.DEFAULT)) {
            assertEquals("http://host:1", process.awaitControl(Duration.ofMinutes(1)));
        }
    }

    @Test
    void wrongControlAddressIsNamed() {
        assertStartFails(Map.of("BALSA_CONTROL", "localhost:1"), "\"localhost:1\" is not the address of a control API");
        assertStartFails(Map.of("BALSA_CONTROL", "http://127.0.0.1:1"), "http://127.0.0.1:1 did not respond");
    }

    private Path install(String script) throws IOException {
        Path balsa = Files.createDirectories(home.resolve("bin")).resolve("balsa");
        Files.writeString(balsa, "#!/bin/sh\n" + script + "\n");
        return Files.setPosixFilePermissions(balsa, PosixFilePermissions.fromString("rwx------"));
    }

    private static void assertStartFails(Map<String, String> environment, String expected) {
        var options = new ClusterOptions(1, true, List.of("a=b"));
        var failure = assertThrows(
                TestClusterException.class, () -> Balsa.start(options, new Settings(new Properties(), environment)));
        assertTrue(failure.getMessage().contains(expected), failure.getMessage());
    }
}
