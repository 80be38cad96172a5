package dev.balsa.client.net;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One connection per broker. Clients use separate instances for data and control traffic, so that one cannot wait
 * behind the other. Thread-safe.
 */
public final class BrokerChannels {
    private final ClientNetwork network;
    private final ChannelFactory factory;
    private final Map<String, Connection> connections = new ConcurrentHashMap<>();

    BrokerChannels(ClientNetwork network, ChannelFactory factory) {
        this.network = network;
        this.factory = factory;
    }

    public ClientNetwork network() {
        return network;
    }

    /** Returns the connection, which its first call opens. */
    public Connection get(String endpoint) {
        return connections.computeIfAbsent(endpoint, key -> network.newConnection(key, factory));
    }
}
