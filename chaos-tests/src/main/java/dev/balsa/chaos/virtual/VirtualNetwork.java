package dev.balsa.chaos.virtual;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Simulated links, listeners and connections. As in TCP, an open connection is ordered and reliable: a lost packet is
 * retransmitted, or the connection fails and loses all data in flight.
 */
final class VirtualNetwork {
    private static final long RETRANSMIT_MIN_US = 1_000;
    private static final long RETRANSMIT_MAX_US = 200_000;

    private record Route(int from, int to) {}

    private final VirtualWorld world;
    private final Randomness random;
    /** Never iterated, so its order cannot affect determinism. */
    private final Map<Route, VirtualLink> links = new HashMap<>();

    private final Map<String, VirtualServer> listeners = new HashMap<>();
    private final Set<Integer> withoutPower = new LinkedHashSet<>();
    private final List<Integer> cutFromMetadata = new ArrayList<>();
    private final Set<VirtualConnection> connections = new LinkedHashSet<>();

    private final ObjIntConsumer<String> observer;

    VirtualNetwork(VirtualWorld world) {
        this(world, (_, _) -> {});
    }

    /** @param observer receives the method and the size in bytes of each delivered message */
    VirtualNetwork(VirtualWorld world, ObjIntConsumer<String> observer) {
        this.observer = observer;
        this.world = world;
        this.random = world.random("network");
    }

    VirtualWorld world() {
        return world;
    }

    VirtualLink link(int from, int to) {
        return links.computeIfAbsent(new Route(from, to), route -> new VirtualLink());
    }

    long latencyUs(int from, int to) {
        return link(from, to).latencyUs(random);
    }

    // ---- listeners ----------------------------------------------------------------------------------------------

    void listen(String endpoint, VirtualServer server) {
        listeners.put(endpoint, server);
    }

    void stopListening(VirtualServer server) {
        listeners.remove(server.endpoint(), server);
    }

    @Nullable
    VirtualServer listener(String endpoint) {
        VirtualServer server = listeners.get(endpoint);
        return server == null || server.process().isDead() ? null : server;
    }

    /** Whether the machine responds to packets, even if it has no listener. */
    boolean hasPower(int host) {
        return !withoutPower.contains(host);
    }

    // ---- connections --------------------------------------------------------------------------------------------

    void onOpened(VirtualConnection connection) {
        connections.add(connection);
    }

    void onClosed(VirtualConnection connection) {
        connections.remove(connection);
    }

    private List<VirtualConnection> connectionsOf(int host) {
        List<VirtualConnection> found = new ArrayList<>();
        for (VirtualConnection connection : connections) {
            if (connection.client().host() == host || connection.server().host() == host) {
                found.add(connection);
            }
        }
        return found;
    }

    /** Adds a received message to the trace, which must be identical for two runs of a seed. */
    void traceMessage(int host, String what, byte[] content) {
        observer.accept(what, content.length);
        CRC32 digest = new CRC32();
        digest.update(content);
        world.trace().count(host, what, digest.getValue());
    }

    // ---- faults -------------------------------------------------------------------------------------------------

    /** Drops all packets from one machine to another until {@link #heal}. */
    void cut(int from, int to) {
        link(from, to).cut();
        for (VirtualConnection connection : List.copyOf(connections)) {
            connection.onLinkCut(from, to);
        }
    }

    void heal(int from, int to) {
        link(from, to).heal();
        scheduleRetransmission();
    }

    /** Drops the metadata log's Raft messages from and to a machine until {@link #healMetadata}. */
    void cutMetadata(int host) {
        cutFromMetadata.add(host);
    }

    void healMetadata(int host) {
        cutFromMetadata.remove(Integer.valueOf(host));
    }

    boolean isCutFromMetadata(int host) {
        return cutFromMetadata.contains(host);
    }

    /** Retransmits stalled messages after a random delay. */
    private void scheduleRetransmission() {
        long pauseUs = random.between(RETRANSMIT_MIN_US, RETRANSMIT_MAX_US);
        world.queue().in(pauseUs, () -> List.copyOf(connections).forEach(VirtualConnection::deliverStalled));
    }

    /** Resets all connections of a machine, notifying both sides. */
    void reset(int host) {
        connectionsOf(host).forEach(VirtualConnection::reset);
    }

    /** Closes a dead process's connections, as its kernel would. */
    void onProcessDeath(VirtualProcess process) {
        connectionsOf(process.host()).forEach(connection -> connection.onProcessDeath(process));
    }

    /** Takes a machine off the network without notifying its peers. */
    void onPowerLost(int host) {
        withoutPower.add(host);
        connectionsOf(host).forEach(VirtualConnection::scheduleKeepAliveFailure);
    }

    void onPowerRestored(int host) {
        withoutPower.remove(host);
        scheduleRetransmission();
    }
}
