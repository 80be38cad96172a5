package dev.balsa.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.objectstore.ObjectKeys;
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
        new ClusterLayout(directory, 1, 9092, List.of("1@127.0.0.1:9192"), false, false).save();
        Path first = directory.resolve("broker-1");
        Files.createDirectories(first);
        Files.writeString(first.resolve("broker.properties"), "broker.rack=a\n");

        assertEquals(List.of(), ignored(1, Map.of("broker.rack", "a")));
        assertEquals(
                List.of("broker.rack", "fault.injection.enable"),
                ignored(1, Map.of("broker.rack", "b", "fault.injection.enable", "true")));
        assertEquals(List.of(), ignored(2, Map.of("broker.rack", "b")));
    }

    @Test
    void allBrokersShareAStoreWhoseBackupsSurviveAPurge() throws IOException {
        LocalCluster cluster;
        try (PortBlock ports = PortBlock.reserve()) {
            cluster = LocalCluster.openOrCreate(
                    directory, new LocalCluster.Spec(1, ports.first(), Map.of(), false, false));
        }
        assertEquals(List.of(LocalStore.URL), ignored(2, Map.of(LocalStore.URL, "s3://other")));
        assertTrue(Files.readAllLines(cluster.process(2).config())
                .contains(LocalStore.URL + "=" + cluster.storeOptions().get(LocalStore.URL)));

        LocalStore store = cluster.layout().store();
        Files.createDirectories(store.directory().resolve("clusters/c"));
        Path backups = Files.createDirectory(store.directory().resolve("backups"));
        cluster.purge();
        assertTrue(Files.deleteIfExists(backups));

        Path marker = store.directory().resolve(new ObjectKeys("c").endOfManifests());
        Files.createDirectories(marker.getParent());
        Files.createFile(marker);
        Path copy = Files.createFile(store.directory().resolve(ObjectKeys.MANIFEST_COPIES + "c/b.manifest"));
        store.purge();
        assertTrue(Files.deleteIfExists(copy));
        store.purge();
        assertTrue(Files.notExists(store.directory()));
    }

    private List<String> ignored(int brokers, Map<String, String> options) throws IOException {
        return LocalCluster.openOrCreate(directory, new LocalCluster.Spec(brokers, 0, options, false, false))
                .ignoredOptions(options);
    }
}
