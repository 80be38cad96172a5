package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.broker.metadata.AdvertisedListener;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.common.net.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressHealthTest {

    private final ImageBuilder cluster = new ImageBuilder(MetadataImage.EMPTY);

    private static AdvertisedListener listener(ListenerProtocol protocol, String address) {
        return new AdvertisedListener(protocol.name(), protocol, SecurityProtocol.PLAINTEXT, address);
    }

    private void register(int id, String peer, AdvertisedListener... listeners) {
        cluster.apply(MetadataRecords.brokerRegistered(new BrokerRegistration(
                id,
                new UUID(id, id),
                List.of(listeners),
                peer,
                "",
                listeners.length == 0,
                FeatureRange.SUPPORTED,
                Map.of())));
    }

    /** E for an error or W for a warning, and the broker. */
    private static String summary(List<Problem> problems) {
        return problems.stream()
                .map(problem -> (problem.isWarning() ? "W" : "E") + problem.brokerId())
                .collect(Collectors.joining(" "));
    }

    @Test
    void aReachableGrpcListenerDoesNotHelpKafkaClients() {
        for (int id : List.of(1, 2)) {
            register(
                    id,
                    "h" + id + ":9",
                    listener(ListenerProtocol.GRPC, "h" + id + ":1"),
                    listener(ListenerProtocol.KAFKA, "localhost:2"));
        }
        assertEquals("E1 E2", summary(AddressHealth.check(cluster.image())));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            three hosts        | KAFKA | a:9 b:9 c:9             | a:1 b:1 c:1                 | ''
            forwarded ports    | KAFKA | a:9 b:9                 | localhost:1 localhost:2     | ''
            one machine        | KAFKA | localhost:8 localhost:9 | 127.0.0.1:1 127.0.0.2:1     | ''
            gateway on a       | KAFKA | a:9 b:9 c:9             | a:1 a:2 a:3                 | ''
            gRPC balancer      | GRPC  | a:9 b:9 c:9             | lb:1 lb:1 lb:1              | ''
            local balancer     | GRPC  | localhost:8 localhost:9 | localhost:1 localhost:1     | ''
            Kafka balancer     | KAFKA | a:9 b:9 c:9             | lb:1 LB:1 lb:1              | E1 E2 E3
            one loopback       | GRPC  | a:9 b:9 c:9             | a:1 localhost:1 [::1]:1     | E2 E3
            loopback, one host | GRPC  | a:8 a:9                 | a:1 localhost:2             | W2
            image's default    | GRPC  | a:9 b:9                 | localhost:1 127.0.0.1:1     | E1 E2
            wildcard           | GRPC  | a:9 b:9                 | a:1 [::0]:1                 | E2
            copied file        | GRPC  | a:9 b:9 c:9             | a:1 a:1 c:1                 | E2
            copied to all      | GRPC  | a:9 b:9 c:9             | a:1 a:1 a:1                 | W2 W3
            shared by some     | GRPC  | a:9 b:9 c:9             | x:1 x:1 z:1                 | W1 W2
            swapped            | KAFKA | a:9 b:9 c:9             | a:1 c:1 b:1                 | W2 W3
            peer port          | GRPC  | a:9 b:9                 | a:1 b:9                     | W2
            loopback peer      | GRPC  | a:9 localhost:9         | a:1 b:1                     | W2
            copied peer        | GRPC  | a:9 a:9 c:9             | a:1 b:1 c:1                 | W1 W2
            """)
    void comparesTheBrokers(String name, ListenerProtocol protocol, String peers, String addresses, String expected) {
        String[] peer = peers.split(" ", -1);
        for (int i = 0; i < peer.length; i++) {
            register(i + 1, peer[i], listener(protocol, addresses.split(" ", -1)[i]));
        }
        List<Problem> problems = AddressHealth.check(cluster.image());
        assertEquals(expected, summary(problems), name + ": " + problems);
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0:1, a:1, ''",
        "10.0.0.1:1, localhost:1, ''",
        "127.0.0.1:1, localhost:1, ''",
        "127.0.0.1:1, a:443, ''",
        "0.0.0.0:1, gateway:2, ''",
        "127.0.0.1:1, a:1, W1",
        "127.0.0.2:1, localhost:1, W1",
        "0.0.0.0:1, a:2, W1"
    })
    void comparesWithTheSocket(String bound, String advertised, String expected) {
        register(1, "a:9", listener(ListenerProtocol.GRPC, advertised));
        var health = new AddressHealth(
                cluster::image, Map.of("GRPC", Endpoint.parse(bound), "KAFKA", Endpoint.parse("0.0.0.0:2")));
        assertEquals(expected, summary(health.checkBroker(1)));
    }

    @Test
    void localListenerBesideOneForTheNetworkIsNoError() {
        register(1, "a:9", listener(ListenerProtocol.GRPC, "localhost:1"), listener(ListenerProtocol.KAFKA, "a:2"));
        register(2, "b:9", listener(ListenerProtocol.GRPC, "localhost:1"), listener(ListenerProtocol.KAFKA, "b:2"));
        assertEquals("W1 W2", summary(AddressHealth.check(cluster.image())));
    }

    @Test
    void listenerThatIsBeingRolledOutIsOneWarning() {
        register(1, "a:9", listener(ListenerProtocol.GRPC, "a:1"), listener(ListenerProtocol.KAFKA, "a:2"));
        register(
                2,
                "b:9",
                listener(ListenerProtocol.GRPC, "b:1"),
                new AdvertisedListener("KAFKA", ListenerProtocol.KAFKA, SecurityProtocol.SSL, "b:2"));
        register(3, "c:9", listener(ListenerProtocol.GRPC, "c:1"));
        register(4, "controller:9");
        List<Problem> problems = AddressHealth.check(cluster.image());
        assertEquals("W-1", summary(problems));
        assertTrue(
                problems.getFirst().message().contains("SSL on brokers [2] and missing on brokers [3]"),
                problems::toString);
    }

    @Test
    void aBrokerThatIsNotReadyBlocksTheStopOfOthers() {
        List<Problem> problems = List.of(new Problem(Problem.Severity.ERROR, "BROKER_NOT_READY", 2, ""));
        assertEquals("E2", summary(StopBlockers.of(problems, Set.of(1))));
        assertEquals("", summary(StopBlockers.of(problems, Set.of(2))));
    }

    @Test
    void onlyTheBrokersWithWrongAddressesMayRestart() {
        register(1, "a:9", listener(ListenerProtocol.GRPC, "a:1"));
        register(2, "b:9", listener(ListenerProtocol.GRPC, "localhost:1"));
        register(3, "c:9", listener(ListenerProtocol.GRPC, "localhost:1"));
        List<Problem> problems = AddressHealth.check(cluster.image());
        assertEquals("E2 E3", summary(StopBlockers.of(problems, Set.of(1))));
        assertEquals("", summary(StopBlockers.of(problems, Set.of(2))));
    }
}
