package dev.balsa.chaos.simulated;

import dev.balsa.common.net.Endpoint;

/** Names and numbers of simulated hosts. A broker's host number is its id; clients start at {@link #FIRST_CLIENT}. */
final class Hosts {
    /** Added to a broker's id for the host that runs a copy of its disk. */
    static final int FIRST_COPY = 50;

    /** The same for the brokers of a second cluster, such as one that restores a backup. */
    static final int FIRST_RESTORED = 70;

    static final int FIRST_CLIENT = 100;
    static final int CLIENT_PORT = 9092;
    static final int PEER_PORT = 9192;
    static final int KAFKA_PORT = 9392;

    private static final String PREFIX = "machine-";

    private Hosts() {}

    static String listener(int broker) {
        return PREFIX + broker + ":" + CLIENT_PORT;
    }

    static String peerListener(int broker) {
        return PREFIX + broker + ":" + PEER_PORT;
    }

    static String kafkaListener(int broker) {
        return PREFIX + broker + ":" + KAFKA_PORT;
    }

    static int ofEndpoint(String endpoint) {
        return Integer.parseInt(Endpoint.parse(endpoint).host().substring(PREFIX.length()));
    }
}
