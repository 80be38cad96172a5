package dev.balsa.cli.server;

import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.Endpoint;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/** Keeps Kafka's client listeners, makes that of its controller the peer listener, and adds one for gRPC. */
final class KafkaListenerImport {
    private static final String NAME = "listeners";
    private static final String ANY_HOST = "0.0.0.0";

    // Nodes on one host have adjacent ports, or ports that are thousands apart.
    private static final int PEER_PORT_OFFSET = 100;
    private static final int GRPC_PORT_OFFSET = 400;

    private final Map<String, String> kafka;
    private final String text;
    private final Map<String, String> result = new HashMap<>();
    private final List<String> notes = new ArrayList<>();

    KafkaListenerImport(Map<String, String> kafka) {
        this.kafka = kafka;
        this.text = kafka.getOrDefault(NAME, "PLAINTEXT://:9092");
    }

    /** @param voterAddress this node's address in the list of controllers */
    ImportedOption translate(Optional<String> voterAddress) {
        try {
            return translate(
                    ListenerKeys.LISTENERS.parse(text),
                    ListenerKeys.ADVERTISED.parse(kafka.getOrDefault("advertised.listeners", "")),
                    voterAddress);
        } catch (IllegalArgumentException | UnknownHostException e) {
            return ImportedOption.unresolved(NAME, text, e.getMessage() + ".");
        }
    }

    private ImportedOption translate(
            Map<String, Endpoint> bound, Map<String, Endpoint> advertised, Optional<String> voterAddress)
            throws UnknownHostException {
        if (bound.isEmpty()) {
            throw new IllegalArgumentException("There is no listener");
        }
        List<String> controllers = names("controller.listener.names");
        List<String> internal = List.of(kafka.getOrDefault(
                        "inter.broker.listener.name", kafka.getOrDefault("security.inter.broker.protocol", "PLAINTEXT"))
                .toUpperCase(Locale.ROOT));
        // Those for clients come first.
        List<String> names = bound.keySet().stream()
                .sorted(Comparator.<String, Boolean>comparing(controllers::contains)
                        .thenComparing(internal::contains))
                .toList();
        String clientName = names.getFirst();
        String peerName = names.getLast();
        Endpoint client = Objects.requireNonNull(bound.get(clientName));
        Endpoint clientAddress = advertised.getOrDefault(clientName, client);
        int grpcPort = unusedPort(bound, client.port() + GRPC_PORT_OFFSET);
        put("listener", client.withPort(grpcPort), clientAddress.withPort(grpcPort));
        notes.add("gRPC clients use port " + grpcPort + ".");

        Endpoint peer = Objects.requireNonNull(bound.get(peerName));
        Endpoint peerAddress = advertised.getOrDefault(peerName, peer);
        if (!controllers.contains(peerName)) {
            peer = peer.withPort(unusedPort(bound, peer.port() + PEER_PORT_OFFSET));
            peerAddress = peerAddress.withPort(peer.port());
        }
        put("peer.listener", peer, voterAddress.map(Endpoint::parse).orElse(peerAddress));
        notes.add("Other nodes use port " + peer.port() + ".");
        List<String> clients = bound.keySet().stream()
                .filter(name -> !controllers.contains(name))
                .toList();
        keep(ListenerKeys.LISTENERS, clients, "://", bound);
        keep(ListenerKeys.ADVERTISED, clients, "://", advertised);
        keep(ListenerKeys.SECURITY_PROTOCOLS, clients, ":", protocols());
        if (names.stream().allMatch(this::isPlaintext)) {
            return ImportedOption.translated(NAME, String.join(" ", notes), result);
        }
        notes.add("These two ports have NO SECURITY yet: replace UNDECIDED with a security protocol, and set"
                + " peer.ssl.ca.location and ssl.certificate.location.");
        result.merge(ListenerKeys.SECURITY_PROTOCOLS.name(), "GRPC:UNDECIDED", (kept, grpc) -> kept + "," + grpc);
        return new ImportedOption(ImportedOption.Outcome.UNRESOLVED, NAME, String.join(" ", notes), result);
    }

    private void keep(ConfigKey<?> option, List<String> listeners, String separator, Map<String, ?> values) {
        listeners.stream()
                .filter(values::containsKey)
                .forEach(name -> result.merge(
                        option.name(), name + separator + values.get(name), (kept, next) -> kept + "," + next));
    }

    private Map<String, SecurityProtocol> protocols() {
        return ListenerKeys.SECURITY_PROTOCOLS.parse(kafka.getOrDefault(ListenerKeys.SECURITY_PROTOCOLS.name(), ""));
    }

    /** Like Kafka, advertises the name of this host if no other is given. */
    private void put(String option, Endpoint bound, Endpoint advertised) throws UnknownHostException {
        result.put(option, (bound.host().isEmpty() ? ANY_HOST : "") + bound);
        if (advertised.host().isEmpty() || advertised.isWildcard()) {
            result.put(
                    "advertised." + option,
                    new Endpoint(InetAddress.getLocalHost().getCanonicalHostName(), advertised.port()).toString());
        } else if (!advertised.equals(bound)) {
            result.put("advertised." + option, advertised.toString());
        }
    }

    private boolean isPlaintext(String listener) {
        SecurityProtocol protocol = protocols().get(listener);
        return protocol == null ? !listener.matches("SSL|SASL_.*") : protocol == SecurityProtocol.PLAINTEXT;
    }

    private List<String> names(String option) {
        return ConfigType.elements(kafka.getOrDefault(option, "").toUpperCase(Locale.ROOT));
    }

    private static int unusedPort(Map<String, Endpoint> listeners, int from) {
        return IntStream.iterate(from, port -> port + 1)
                .filter(port -> listeners.values().stream().noneMatch(listener -> listener.port() == port))
                .findFirst()
                .orElseThrow();
    }
}
