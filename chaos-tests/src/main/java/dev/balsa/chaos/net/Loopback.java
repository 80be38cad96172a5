package dev.balsa.chaos.net;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** Loopback ports, for machines without network namespaces. Supports no network faults. */
public final class Loopback implements BrokerNetwork {
    private static final int PEER_PORT_DISTANCE = 100;
    private static final int KAFKA_PORT_DISTANCE = 300;
    private static final int MAX_ATTEMPTS = 100;

    // Below the ephemeral range, so that no outgoing connection takes the port of a stopped broker.
    private static final int MIN_PORT = 12_000;
    private static final int MAX_PORT = 18_000;

    private final int firstPort;

    private Loopback(int firstPort) {
        this.firstPort = firstPort;
    }

    /**
     * Finds unused ports for brokers 1 to {@code brokers}.
     *
     * @throws IOException if no range of ports is free
     */
    public static Loopback onFreePorts(int brokers) throws IOException {
        for (int attempt = 1; ; attempt++) {
            int firstPort = ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT);
            try {
                for (int port = firstPort; port < firstPort + brokers; port++) {
                    new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
                    new ServerSocket(port + PEER_PORT_DISTANCE, 1, InetAddress.getLoopbackAddress()).close();
                    new ServerSocket(port + KAFKA_PORT_DISTANCE, 1, InetAddress.getLoopbackAddress()).close();
                }
                return new Loopback(firstPort);
            } catch (BindException inUse) {
                if (attempt == MAX_ATTEMPTS) {
                    throw new IOException("No free loopback ports between " + MIN_PORT + " and " + MAX_PORT, inUse);
                }
            }
        }
    }

    @Override
    public String endpoint(int broker) {
        return "127.0.0.1:" + (firstPort + broker - 1);
    }

    @Override
    public String peerEndpoint(int broker) {
        return "127.0.0.1:" + (firstPort + PEER_PORT_DISTANCE + broker - 1);
    }

    @Override
    public String kafkaEndpoint(int broker) {
        return "127.0.0.1:" + (firstPort + KAFKA_PORT_DISTANCE + broker - 1);
    }

    @Override
    public List<String> launcher(int broker) {
        return List.of();
    }

    @Override
    public void close() {}
}
