package dev.balsa.chaos.simulated;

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
final class SimulatedNetwork {
    private static final long MAX_CUT_SKEW_US = 60_000;
    private static final long RETRANSMIT_MIN_US = 1_000;
    private static final long RETRANSMIT_MAX_US = 200_000;

    /** The time that four retransmissions take. */
    private static final long STALL_US = 3_000_000;

    private record Route(int from, int to) {}

    private final SimulatedWorld world;
    private final Randomness random;
    /** Never iterated, so its order cannot affect determinism. */
    private final Map<Route, SimulatedLink> links = new HashMap<>();

    private final Map<String, SimulatedServer> listeners = new HashMap<>();
    private final Set<Integer> withoutPower = new LinkedHashSet<>();
    private final List<Integer> cutFromMetadata = new ArrayList<>();
    private final Set<SimulatedConnection> connections = new LinkedHashSet<>();

    private final ObjIntConsumer<String> observer;
    private long stalledUntilMs;

    SimulatedNetwork(SimulatedWorld world) {
        this(world, (_, _) -> {});
    }

    /** @param observer receives the method and the size in bytes of each delivered message */
    SimulatedNetwork(SimulatedWorld world, ObjIntConsumer<String> observer) {
        this.observer = observer;
        this.world = world;
        this.random = world.random("network");
    }

    SimulatedWorld world() {
        return world;
    }

    SimulatedLink link(int from, int to) {
        return links.computeIfAbsent(new Route(from, to), route -> new SimulatedLink(new Bottleneck(world.queue())));
    }

    long latencyUs(int from, int to) {
        long latencyUs = link(from, to).latencyUs(random);
        if (latencyUs >= STALL_US) {
            stalledUntilMs = Math.max(stalledUntilMs, world.nowMs() + latencyUs / 1_000);
        }
        return latencyUs;
    }

    /** Returns when the last packet arrives that was lost so often that it stalls its connection for seconds. */
    long stalledUntilMs() {
        return stalledUntilMs;
    }

    /**
     * Staggers the steps of a backup's consistent cut. Otherwise brokers capture too close together for a commit to
     * fall between.
     */
    long startDelayUs(String method) {
        return method.endsWith("/AdvanceCut") && random.chance(0.5) ? random.between(0, MAX_CUT_SKEW_US) : 0;
    }

    // ---- listeners ----------------------------------------------------------------------------------------------

    void listen(String endpoint, SimulatedServer server) {
        listeners.put(endpoint, server);
    }

    void stopListening(SimulatedServer server) {
        listeners.remove(server.endpoint(), server);
    }

    @Nullable
    SimulatedServer listener(String endpoint) {
        SimulatedServer server = listeners.get(endpoint);
        return server == null || server.process().isDead() ? null : server;
    }

    /** Whether the machine responds to packets, even if it has no listener. */
    boolean hasPower(int host) {
        return !withoutPower.contains(host);
    }

    // ---- connections --------------------------------------------------------------------------------------------

    void onOpened(SimulatedConnection connection) {
        connections.add(connection);
    }

    void onClosed(SimulatedConnection connection) {
        connections.remove(connection);
    }

    private List<SimulatedConnection> connectionsOf(int host) {
        List<SimulatedConnection> found = new ArrayList<>();
        for (SimulatedConnection connection : connections) {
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
        for (SimulatedConnection connection : List.copyOf(connections)) {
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
        world.queue().in(pauseUs, () -> List.copyOf(connections).forEach(SimulatedConnection::deliverStalled));
    }

    /** Resets all connections of a machine, notifying both sides. */
    void reset(int host) {
        connectionsOf(host).forEach(SimulatedConnection::reset);
    }

    /** Closes a dead process's connections, as its kernel would. */
    void onProcessDeath(SimulatedProcess process) {
        connectionsOf(process.host()).forEach(connection -> connection.onProcessDeath(process));
    }

    /** Takes a machine off the network without notifying its peers. */
    void onPowerLost(int host) {
        withoutPower.add(host);
        connectionsOf(host).forEach(SimulatedConnection::scheduleKeepAliveFailure);
    }

    void onPowerRestored(int host) {
        withoutPower.remove(host);
        scheduleRetransmission();
    }
}
