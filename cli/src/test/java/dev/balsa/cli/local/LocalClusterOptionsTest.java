package dev.balsa.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalClusterOptionsTest {
    @TempDir
    private Path directory;

    @Test
    void reportsOptionsThatReachNoBroker() throws IOException {
        // An existing layout, since creating one requires its ports to be free.
        new ClusterLayout(directory, 1, 9092, List.of("1@127.0.0.1:9192"), false).save();
        Path first = directory.resolve("broker-1");
        Files.createDirectories(first);
        Files.writeString(first.resolve("broker.properties"), "broker.rack=a\n");

        assertEquals(List.of(), ignored(1, Map.of("broker.rack", "a")));
        assertEquals(
                List.of("broker.rack", "fault.injection.enable"),
                ignored(1, Map.of("broker.rack", "b", "fault.injection.enable", "true")));
        assertEquals(List.of(), ignored(2, Map.of("broker.rack", "b")));
    }

    private List<String> ignored(int brokers, Map<String, String> options) throws IOException {
        return LocalCluster.openOrCreate(directory, new LocalCluster.Spec(brokers, 0, options, false))
                .ignoredOptions(options);
    }
}
