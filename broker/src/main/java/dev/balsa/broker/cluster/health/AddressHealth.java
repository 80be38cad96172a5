package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.common.net.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Reports advertised addresses that cannot be right. A broker sees neither the DNS nor the proxies of its clients, so
 * the check only compares addresses: a contradiction is an error, and what a proxy could explain is a warning at most.
 *
 * @param bound by listener name, including {@link ListenerConfig#PEER}, what this broker binds
 */
public record AddressHealth(MetadataSource metadata, Map<String, Endpoint> bound) implements HealthCheck {

    static final String UNUSABLE = "ADDRESS_UNUSABLE";
    static final String SUSPICIOUS = "ADDRESS_SUSPICIOUS";
    static final String LISTENERS_DIFFER = "LISTENERS_DIFFER";

    @Override
    public List<Problem> checkBroker(int brokerId) {
        BrokerRegistration self = metadata.image().broker(brokerId);
        return self == null
                ? List.of()
                : AdvertisedAddress.of(self)
                        .flatMap(address -> compareWithSocket(address).stream())
                        .toList();
    }

    private Optional<Problem> compareWithSocket(AdvertisedAddress address) {
        Endpoint socket = bound.get(address.listener());
        if (socket == null) {
            return Optional.empty();
        }
        int port = address.endpoint().port();
        if (socket.port() == port) {
            // Another port would suggest a proxy on the same machine.
            return address.misses(socket)
                    ? Optional.of(Problem.warning(
                            SUSPICIOUS,
                            address.brokerId(),
                            address.describe() + ", but binds " + socket + ", which that address does not reach; bind"
                                    + " 0.0.0.0, or correct " + ListenerConfig.advertisedOption(address.listener())))
                    : Optional.empty();
        }
        // Under another host, such as that of a container's machine, the ports may be mapped in any way.
        return bound.entrySet().stream()
                .filter(other -> other.getValue().port() == port && address.isOnOwnHost() && !address.isLoopback())
                .findFirst()
                .map(other -> problem(address, false, "which is the port of its listener " + other.getKey()));
    }

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        return check(cluster.image());
    }

    static List<Problem> check(MetadataImage image) {
        // The successor of a broker that is leaving may have its address.
        List<BrokerRegistration> nodes = image.brokers().values().stream()
                .filter(node -> !image.membership().isDecommissioning(node.id()))
                .toList();
        List<AdvertisedAddress> all =
                nodes.stream().flatMap(AdvertisedAddress::of).toList();
        List<Problem> problems = new ArrayList<>();
        all.forEach(address -> compare(address, all).ifPresent(problems::add));
        problems.addAll(compareListeners(
                nodes.stream().filter(node -> !node.controllerOnly()).toList()));
        return problems;
    }

    private static Optional<Problem> compare(AdvertisedAddress address, List<AdvertisedAddress> all) {
        List<AdvertisedAddress> others = all.stream()
                .filter(other -> other.listener().equals(address.listener()) && other.brokerId() != address.brokerId())
                .toList();
        boolean spansHosts = others.stream().anyMatch(other -> !other.machine().equals(address.machine()));
        if (address.isWildcard()) {
            return Optional.of(problem(address, true, "which is a wildcard address"));
        }
        if (address.isMulticast()) {
            return Optional.of(problem(address, true, "which is a multicast address"));
        }
        if (address.isLoopback() && !others.stream().allMatch(AdvertisedAddress::isLoopback)) {
            return Optional.of(problem(
                    address,
                    spansHosts,
                    "which only its own machine can reach, unlike the addresses of other brokers"));
        }
        List<AdvertisedAddress> sharing =
                others.stream().filter(address::hasSameEndpoint).toList();
        if (!sharing.isEmpty()) {
            return shared(address, sharing, sharing.size() == others.size(), all);
        }
        return all.stream()
                .filter(other -> !other.equals(address) && address.hasSameEndpoint(other) && !address.isPeer())
                // A loopback port may be forwarded, as by Docker or kubectl, so it is only unique on its own machine.
                .filter(other -> !address.isLoopback() || (address.isOnOwnHost() && other.isOnOwnHost()))
                .findFirst()
                .map(other -> "as broker " + other.brokerId() + " does for the listener " + other.listener())
                .or(() -> others.stream()
                        .filter(address::isAtSocketOf)
                        .findFirst()
                        .map(other -> "which is on the machine of broker " + other.brokerId()))
                .map(cause -> problem(address, false, cause));
    }

    private static Optional<Problem> shared(
            AdvertisedAddress address, List<AdvertisedAddress> sharing, boolean byAll, List<AdvertisedAddress> all) {
        String cause = "as brokers "
                + sharing.stream().map(AdvertisedAddress::brokerId).toList()
                + " do, so connections reach the wrong broker";
        if (address.isOnOwnHost() && sharing.stream().noneMatch(AdvertisedAddress::isOnOwnHost)) {
            // The others have copied this broker's address.
            return Optional.empty();
        }
        if (address.isLoopback() && !address.isOnOwnHost()) {
            // Beside a listener for the network, this one may be meant for tools on each broker's machine.
            // A gRPC listener is no alternative for Kafka clients, which cannot work through one broker.
            boolean hasAlternative = all.stream()
                    .anyMatch(other -> !other.isPeer()
                            && !other.isLoopback()
                            && (address.allowsLoadBalancer() || !other.allowsLoadBalancer()));
            return Optional.of(problem(address, !hasAlternative, cause + "; no other machine can reach it"));
        }
        if (!address.allowsLoadBalancer()) {
            return Optional.of(problem(address, true, cause));
        }
        if (sharing.stream().anyMatch(address::isAtSocketOf)) {
            return Optional.of(problem(address, !byAll, cause));
        }
        return byAll ? Optional.empty() : Optional.of(problem(address, false, cause));
    }

    /** A peer address is never certain to fail, since {@code controller.quorum.voters} takes precedence over it. */
    private static Problem problem(AdvertisedAddress address, boolean isCertain, String cause) {
        String message = address.describe() + ", " + cause + "; correct "
                + ListenerConfig.advertisedOption(address.listener()) + ", and restart the broker";
        return isCertain && !address.isPeer()
                ? Problem.error(UNUSABLE, address.brokerId(), message)
                : Problem.warning(SUSPICIOUS, address.brokerId(), message);
    }

    /** Only a warning, since every rolling change of a listener passes through this state. */
    private static List<Problem> compareListeners(List<BrokerRegistration> brokers) {
        Set<String> names = new TreeSet<>();
        brokers.forEach(broker -> broker.listeners().forEach(listener -> names.add(listener.name())));
        List<Problem> problems = new ArrayList<>();
        for (String name : names) {
            Map<String, List<Integer>> variants = new TreeMap<>();
            for (BrokerRegistration broker : brokers) {
                String variant = broker.listeners().stream()
                        .filter(listener -> listener.name().equals(name))
                        .findFirst()
                        .map(listener -> listener.protocol() + " with " + listener.securityProtocol())
                        .orElse("missing");
                variants.computeIfAbsent(variant, _ -> new ArrayList<>()).add(broker.id());
            }
            if (variants.size() > 1) {
                String states = variants.entrySet().stream()
                        .map(variant -> variant.getKey() + " on brokers " + variant.getValue())
                        .collect(Collectors.joining(" and "));
                problems.add(Problem.warning(
                        LISTENERS_DIFFER,
                        Problem.CLUSTER,
                        "the listener " + name + " is " + states
                                + ", so its clients cannot use every broker; finish the"
                                + " rolling restart, or define it alike on all ("
                                + (name.equals("KAFKA") ? "kafka.listener, " : "")
                                + "listeners, listener.security.protocol.map)"));
            }
        }
        return problems;
    }
}
