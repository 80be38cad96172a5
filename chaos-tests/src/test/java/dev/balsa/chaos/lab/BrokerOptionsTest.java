package dev.balsa.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.chaos.net.BrokerNetwork;
import dev.balsa.chaos.net.Loopback;
import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.chaos.workload.LoadKind;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerOptionsTest {
    @TempDir
    Path directory;

    @Test
    void brokersAcceptTheOptionsOfEveryCombinationOfWorkloads() throws Exception {
        try (BrokerNetwork network = new Loopback()) {
            LabSecurity secure = LabSecurity.create(directory, List.of("127.0.0.1"), network.endpoint(1));
            for (Set<LoadKind> loads : combinationsWithDifferentOptions(network)) {
                for (LabSecurity security : List.of(LabSecurity.NONE, secure)) {
                    for (Misconfiguration mistake : Misconfiguration.values()) {
                        BrokerOptions options = new BrokerOptions(settings(directory, loads), network, security);
                        for (int id : List.of(1, 5)) {
                            var _ = BrokerSettings.of(parse(options.lines(id, directory.resolve("data"), mistake)));
                        }
                    }
                }
            }
        }
    }

    @Test
    void theOutputDirectoryMayHaveAnyName() throws Exception {
        Path home = directory.resolve("my runs #1 100% a\\b");
        try (BrokerNetwork network = new Loopback()) {
            LabSettings settings = settings(home, Set.of(LoadKind.TIERING));
            BrokerConfig config = parse(new BrokerOptions(settings, network, LabSecurity.NONE)
                    .lines(1, home.resolve("data"), Misconfiguration.NONE));

            assertEquals(settings.storeLink(), Path.of(URI.create(config.get(BrokerKeys.OBJECT_STORE_URL))));
            assertEquals(List.of(home.resolve("data")), config.dataDirectories());
        }
    }

    private List<Set<LoadKind>> combinationsWithDifferentOptions(BrokerNetwork network) {
        Map<List<String>, Set<LoadKind>> byOptions = new HashMap<>();
        for (int subset = 1; subset < 1 << LoadKind.values().length; subset++) {
            int bits = subset;
            Set<LoadKind> loads = Arrays.stream(LoadKind.values())
                    .filter(kind -> (bits >> Arrays.binarySearch(LoadKind.values(), kind) & 1) == 1)
                    .collect(Collectors.toSet());
            BrokerOptions options = new BrokerOptions(settings(directory, loads), network, LabSecurity.NONE);
            byOptions.put(options.lines(1, directory, Misconfiguration.NONE), loads);
        }
        assertTrue(byOptions.containsValue(Set.of(LoadKind.values())));
        return List.copyOf(byOptions.values());
    }

    private static LabSettings settings(Path home, Set<LoadKind> loads) {
        return LabSettings.of(home, 5, LabSettings.PLAIN_PROCESSES).forRun(loads, 1);
    }

    private BrokerConfig parse(List<String> lines) throws Exception {
        return new ConfigReader(BrokerSettings.OPTIONS)
                .file(Files.write(directory.resolve("broker.properties"), lines))
                .read();
    }
}
