package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.security.HostNames;
import dev.balsa.common.net.Endpoint;
import java.net.InetAddress;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One address in a broker's registration.
 *
 * @param machine identifies the broker's host, as far as its peer address does
 * @param allowsLoadBalancer whether any broker can serve a connection, as for gRPC
 */
record AdvertisedAddress(int brokerId, String listener, Endpoint endpoint, String machine, boolean allowsLoadBalancer) {

    private static final String LOOPBACK = "127.0.0.1";

    /** Omits the client listeners of a node without partitions. */
    static Stream<AdvertisedAddress> of(BrokerRegistration node) {
        Endpoint peer = Endpoint.parse(node.peerEndpoint());
        return Stream.concat(
                node.listeners().stream()
                        .filter(_ -> !node.controllerOnly())
                        .map(listener -> new AdvertisedAddress(
                                node.id(),
                                listener.name(),
                                Endpoint.parse(listener.endpoint()),
                                machineOf(peer),
                                listener.protocol() == ListenerProtocol.GRPC)),
                Stream.of(new AdvertisedAddress(node.id(), ListenerConfig.PEER, peer, machineOf(peer), false)));
    }

    private static String machineOf(Endpoint endpoint) {
        String host = canonicalHost(endpoint);
        return host.startsWith("127.") || host.equals("0:0:0:0:0:0:0:1") ? LOOPBACK : host;
    }

    private static String canonicalHost(Endpoint endpoint) {
        String host = endpoint.host().toLowerCase(Locale.ROOT);
        if (host.equals("localhost") || host.equals("localhost.localdomain")) {
            return LOOPBACK;
        }
        return host.contains(":")
                ? HostNames.literal(host).map(InetAddress::getHostAddress).orElse(host)
                : host;
    }

    boolean isPeer() {
        return listener.equals(ListenerConfig.PEER);
    }

    boolean isLoopback() {
        return machineOf(endpoint).equals(LOOPBACK);
    }

    boolean isWildcard() {
        return HostNames.literal(endpoint.host())
                .filter(InetAddress::isAnyLocalAddress)
                .isPresent();
    }

    boolean isMulticast() {
        return HostNames.literal(endpoint.host())
                .filter(InetAddress::isMulticastAddress)
                .isPresent();
    }

    boolean isOnOwnHost() {
        return machineOf(endpoint).equals(machine);
    }

    boolean hasSameEndpoint(AdvertisedAddress other) {
        return endpoint.port() == other.endpoint.port()
                && canonicalHost(endpoint).equals(canonicalHost(other.endpoint));
    }

    /** Whether this address has the machine and the port of another broker's listener. */
    boolean isAtSocketOf(AdvertisedAddress other) {
        return endpoint.port() == other.endpoint.port()
                && !isOnOwnHost()
                && machineOf(endpoint).equals(other.machine);
    }

    /** Whether the socket is bound to a loopback address, and this is another one or none. */
    boolean misses(Endpoint socket) {
        return socket.host().startsWith("127.")
                ? !canonicalHost(endpoint).equals(socket.host())
                : socket.isLoopback() && !isLoopback();
    }

    String describe() {
        return "broker " + brokerId + " advertises " + endpoint + " for the listener " + listener;
    }
}
