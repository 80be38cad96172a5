package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.Endpoint;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** Combines the simple and the named listener options into one list of listeners, and checks it. */
final class ListenerResolver {
    private static final String GRPC = ListenerProtocol.GRPC.name();
    private static final String KAFKA = ListenerProtocol.KAFKA.name();

    private record Socket(Endpoint address, String origin) {
        boolean collidesWith(Socket other) {
            return address.port() != 0
                    && address.port() == other.address.port()
                    && (address.equals(other.address) || address.isWildcard() || other.address.isWildcard());
        }
    }

    private final BrokerConfig config;
    private final List<String> problems;
    private final Map<String, Endpoint> named;
    private final Map<String, Endpoint> advertised;
    private final List<ListenerConfig> listeners = new ArrayList<>();

    ListenerResolver(BrokerConfig config, List<String> problems) {
        this.config = config;
        this.problems = problems;
        named = config.get(ListenerKeys.LISTENERS);
        advertised = new LinkedHashMap<>(config.get(ListenerKeys.ADVERTISED));
    }

    List<ListenerConfig> resolve() {
        boolean hasNamedGrpc = named.keySet().stream().anyMatch(this::isGrpc);
        addSimple(GRPC, BrokerKeys.LISTENER, BrokerKeys.ADVERTISED_LISTENER, !hasNamedGrpc);
        addSimple(KAFKA, BrokerKeys.KAFKA_LISTENER, BrokerKeys.ADVERTISED_KAFKA_LISTENER, false);
        named.forEach(this::addNamed);
        if (listeners.stream().noneMatch(listener -> listener.protocol() == ListenerProtocol.GRPC)) {
            problems.add(
                    "there is no gRPC listener, which the command line needs; set listener, or add one to listeners"
                            + " and grpc.listener.names");
        }
        checkNames();
        checkPorts();
        return List.copyOf(listeners);
    }

    private boolean isGrpc(String name) {
        return name.equals(GRPC) || config.get(ListenerKeys.GRPC_NAMES).contains(name);
    }

    private void addSimple(
            String name,
            ConfigKey<Optional<Endpoint>> key,
            ConfigKey<Optional<Endpoint>> advertisedKey,
            boolean usesDefault) {
        Optional<Endpoint> address = config.get(key).filter(_ -> usesDefault || config.isSet(key));
        config.get(advertisedKey).ifPresent(endpoint -> {
            if (address.isEmpty()) {
                problems.add(advertisedKey.name() + " is set without " + key.name() + "; set both or neither");
            } else if (advertised.put(name, endpoint) != null) {
                problems.add(advertisedKey.name() + " and advertised.listeners both advertise the listener " + name
                        + "; leave one of them empty");
            }
        });
        if (address.isPresent() && named.containsKey(name)) {
            problems.add(key.name() + " and listeners both define the listener " + name + "; set " + key.name()
                    + " to the empty value, or choose another name");
        } else if (address.isPresent()) {
            String origin = key.name() + "=" + address.get() + (config.isSet(key) ? "" : " (the default)");
            add(name, address.get(), origin, advertisedKey.name());
        }
    }

    private void addNamed(String name, Endpoint address) {
        String origin = "listeners=" + name + "://" + address;
        String controllers = config.explicit().getOrDefault("controller.listener.names", "");
        if (name.equals("PEER")
                || ConfigType.elements(controllers.toUpperCase(Locale.ROOT)).contains(name)) {
            // Serving clients on it would open a port that the operator takes for an internal one.
            problems.add(origin + " is not for clients; remove it, and set its address as peer.listener");
        } else if (name.equalsIgnoreCase(ListenerConfig.HTTP)) {
            problems.add(origin + " has a reserved name; set http.listener, or choose another name");
        } else {
            add(name, address, origin, name + " in advertised.listeners");
        }
    }

    private void add(String name, Endpoint address, String origin, String advertisedOption) {
        Endpoint told = advertised.getOrDefault(name, address);
        Optional<Endpoint> simple = config.get(BrokerKeys.ADVERTISED_LISTENER);
        if (simple.isPresent() && (told.host().isEmpty() || (told.isWildcard() && !advertised.containsKey(name)))) {
            told = simple.get().withPort(told.port());
        } else if (told.host().isEmpty()) {
            told = new Endpoint(hostName(advertisedOption), told.port());
        }
        if (told.isWildcard()) {
            problems.add(origin + (advertised.containsKey(name) ? " is advertised as " + told + ", which" : "")
                    + " is a wildcard address; set " + advertisedOption + " to an address that other hosts can reach");
        } else if (!told.host().matches("[\\w.:%-]+")) {
            problems.add("the listener " + name + " is advertised as " + told + ", which is no host name; set "
                    + advertisedOption + " without a placeholder or pattern");
        }
        BrokerConfig options = config.forListener(name);
        listeners.add(new ListenerConfig(
                name,
                isGrpc(name) ? ListenerProtocol.GRPC : ListenerProtocol.KAFKA,
                securityProtocol(name, options),
                address.host().isEmpty() ? new Endpoint("0.0.0.0", address.port()) : address,
                told,
                origin,
                options));
    }

    /** As in Kafka, an empty host is advertised as the name of this machine. */
    private String hostName(String advertisedOption) {
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (UnknownHostException e) {
            problems.add("the name of this host cannot be resolved (" + e.getMessage() + "); set " + advertisedOption);
            return "localhost";
        }
    }

    private SecurityProtocol securityProtocol(String name, BrokerConfig options) {
        Optional<SecurityProtocol> chosen = Optional.ofNullable(
                        config.get(ListenerKeys.SECURITY_PROTOCOLS).get(name))
                .or(() -> SecurityProtocol.named(name));
        if (chosen.isEmpty() && !name.equals(GRPC) && !name.equals(KAFKA)) {
            problems.add("the listener " + name + " has no security protocol; add it to listener.security.protocol.map,"
                    + " for example as " + name + ":PLAINTEXT or " + name + ":SASL_SSL");
        }
        return chosen.orElse(SecurityProtocol.impliedBy(options));
    }

    /** A misspelled name would leave a listener with another address, or with less security, than intended. */
    private void checkNames() {
        Set<String> names = new TreeSet<>(named.keySet());
        listeners.forEach(listener -> names.add(listener.name()));
        BiConsumer<String, String> require = (option, name) -> {
            if (!names.contains(name)) {
                problems.add(option + " names the listener " + name + ", but the listeners are "
                        + String.join(", ", names) + "; correct or remove the name, or add it to listeners");
            }
        };
        advertised.keySet().forEach(name -> require.accept(ListenerKeys.ADVERTISED.name(), name));
        config.get(ListenerKeys.GRPC_NAMES).forEach(name -> require.accept(ListenerKeys.GRPC_NAMES.name(), name));
        // A map may be shared with nodes that have other listeners. That is harmless if it covers all of this node's.
        Set<String> mapped = config.get(ListenerKeys.SECURITY_PROTOCOLS).keySet();
        if (listeners.stream().anyMatch(ListenerConfig::hasImpliedSecurity)
                || (config.get(BrokerKeys.HTTP_LISTENER).isPresent() && !mapped.contains("HTTP"))) {
            mapped.stream()
                    .filter(name -> SecurityProtocol.named(name).isEmpty()
                            && !Set.of(GRPC, KAFKA, "HTTP", "CONTROLLER").contains(name))
                    .forEach(name -> require.accept(ListenerKeys.SECURITY_PROTOCOLS.name(), name));
        }
        if (isGrpc(KAFKA)) {
            problems.add("grpc.listener.names lists KAFKA, which always serves Kafka clients; choose another name");
        }
        for (ConfigKey<?> option : config.listenerOverrides()) {
            String name = option.name().split("[.]", -1)[2];
            if (!name.equals(ListenerConfig.HTTP)) {
                require.accept(option.name(), name.toUpperCase(Locale.ROOT));
            }
        }
    }

    private void checkPorts() {
        List<Socket> sockets = new ArrayList<>();
        Endpoint peer = config.get(BrokerKeys.PEER_LISTENER);
        sockets.add(new Socket(peer, "peer.listener=" + peer));
        listeners.forEach(listener -> sockets.add(new Socket(listener.address(), listener.origin())));
        config.get(BrokerKeys.HTTP_LISTENER).ifPresent(http -> sockets.add(new Socket(http, "http.listener=" + http)));
        for (int i = 0; i < sockets.size(); i++) {
            Socket socket = sockets.get(i);
            sockets.subList(0, i).stream()
                    .filter(socket::collidesWith)
                    .forEach(other -> problems.add(socket.origin() + " is the address of another listener, "
                            + other.origin() + "; use different ports"));
        }
    }
}
