package dev.balsa.system.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.bench.network.ClientFault;
import dev.balsa.bench.network.ClientLab;
import dev.balsa.chaos.Requirement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Runs every client in every role under each network fault, against docs/reference/client-contract.md. The properties
 * {@code networks.clients} and {@code networks.faults} hold names separated by commas, or {@code all}.
 */
@Tag("full")
@EnabledIfSystemProperty(named = "networks.clients", matches = ".+", disabledReason = "run .ci/run client-networks")
class ClientNetworksTest {
    private static final Path HOME = Path.of("target/client-networks").toAbsolutePath();
    private static final Path DRIVERS = Path.of(System.getProperty("balsa.drivers", "../client/conformance/drivers"))
            .toAbsolutePath();
    private static final int NETWORK = 47;

    private interface Check {
        void run(NetworkChecks checks) throws IOException;
    }

    @TestFactory
    Stream<DynamicTest> clientsMeetTheContract() throws IOException {
        Requirement.lab(HOME);
        Map<String, Check> all = new LinkedHashMap<>();
        // First, since it allows no redelivery, which other faults cause until their locks have expired.
        all.put("narrow-link", NetworkChecks::narrowLink);
        all.put("long-link", NetworkChecks::longLink);
        all.put("outage", NetworkChecks::outage);
        for (ClientFault fault : ClientFault.values()) {
            all.put(fault.toString(), checks -> checks.progressDuring(fault));
        }
        List<String> faults = select("networks.faults", List.copyOf(all.keySet()));
        List<String> clients = select("networks.clients", ClientLab.clients(DRIVERS));
        all.keySet().retainAll(faults);
        all.put("stored state", NetworkChecks::storedState);

        ClientLab lab = ClientLab.start(DRIVERS, clients, HOME, NETWORK);
        NetworkChecks checks = new NetworkChecks(lab, clients);
        return all.entrySet().stream()
                .map(each -> DynamicTest.dynamicTest(each.getKey(), () -> run(each.getKey(), each.getValue(), checks)))
                .onClose(checks::close);
    }

    private static void run(String name, Check check, NetworkChecks checks) throws IOException {
        NetworkChecks.print(name);
        checks.begin();
        check.run(checks);
        assertEquals(List.of(), checks.end(), name + ", with logs in " + HOME);
    }

    private static List<String> select(String property, List<String> known) {
        String value = System.getProperty(property, "all");
        List<String> selected = value.equals("all") ? known : List.of(value.split(",", -1));
        assertTrue(known.containsAll(selected), property + " takes " + known);
        return selected;
    }
}
