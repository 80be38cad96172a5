package dev.balsa.cli.server;

import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.Endpoint;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.IntStream;

/** Maps Kafka's named listeners to Balsa's: one for Kafka clients, one for gRPC clients and one for other nodes. */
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
            return translate(parse(text), parse(kafka.getOrDefault("advertised.listeners", "")), voterAddress);
        } catch (IllegalArgumentException | UnknownHostException e) {
            return ImportedOption.unresolved(
                    NAME, text, e.getMessage() + "; set kafka.listener and peer.listener instead.");
        }
    }

    private ImportedOption translate(
            SequencedMap<String, Endpoint> bound, Map<String, Endpoint> advertised, Optional<String> voterAddress)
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
        if (!controllers.contains(clientName)) {
            put("kafka.listener", client, clientAddress);
            notes.add("Kafka clients use " + clientName + ".");
        }
        int grpcPort = unusedPort(bound, client.port() + GRPC_PORT_OFFSET);
        put("listener", client.withPort(grpcPort), clientAddress.withPort(grpcPort));
        notes.add("gRPC clients use port " + grpcPort + ".");

        boolean hasPeerListener = controllers.contains(peerName) || (names.size() > 1 && internal.contains(peerName));
        Endpoint peer = hasPeerListener
                ? Objects.requireNonNull(bound.get(peerName))
                : client.withPort(unusedPort(bound, client.port() + PEER_PORT_OFFSET));
        Endpoint peerAddress =
                hasPeerListener ? advertised.getOrDefault(peerName, peer) : clientAddress.withPort(peer.port());
        put("peer.listener", peer, voterAddress.map(Endpoint::parse).orElse(peerAddress));
        notes.add("Other nodes use port " + peer.port() + ".");
        List<String> lost = names.stream()
                .skip(1)
                .filter(name -> !controllers.contains(name))
                .toList();
        boolean isPlaintext = names.stream().allMatch(this::isPlaintext);
        if (isPlaintext && lost.isEmpty()) {
            return ImportedOption.translated(NAME, String.join(" ", notes), result);
        }
        if (!lost.isEmpty()) {
            notes.add("A broker has one Kafka listener, so check that the clients of " + String.join(" and ", lost)
                    + " can reach the advertised address.");
        }
        if (!isPlaintext) {
            notes.add("There is NO SECURITY yet: set ssl.certificate.location and authentication.methods.");
        }
        notes.add("Then remove the line listeners.");
        result.put(NAME, text);
        return new ImportedOption(ImportedOption.Outcome.UNRESOLVED, NAME, String.join(" ", notes), result);
    }

    /** Like Kafka, advertises the name of this host if no other is given. */
    private void put(String option, Endpoint bound, Endpoint advertised) throws UnknownHostException {
        result.put(option, bound.toString());
        if (List.of(ANY_HOST, "::").contains(advertised.host())) {
            result.put(
                    "advertised." + option,
                    new Endpoint(InetAddress.getLocalHost().getCanonicalHostName(), advertised.port()).toString());
        } else if (!advertised.equals(bound)) {
            result.put("advertised." + option, advertised.toString());
        }
    }

    private boolean isPlaintext(String listener) {
        List<String> protocols = names("listener.security.protocol.map");
        return protocols.isEmpty() ? !listener.matches("SSL|SASL_.*") : protocols.contains(listener + ":PLAINTEXT");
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

    private static SequencedMap<String, Endpoint> parse(String listeners) {
        SequencedMap<String, Endpoint> byName = new LinkedHashMap<>();
        for (String listener : ConfigType.elements(listeners)) {
            String[] parts = listener.split("://", 2);
            if (parts.length < 2) {
                throw new IllegalArgumentException("'" + listener + "' is not NAME://HOST:PORT");
            }
            byName.put(
                    parts[0].toUpperCase(Locale.ROOT),
                    Endpoint.parse(parts[1].startsWith(":") ? ANY_HOST + parts[1] : parts[1]));
        }
        return byName;
    }
}
