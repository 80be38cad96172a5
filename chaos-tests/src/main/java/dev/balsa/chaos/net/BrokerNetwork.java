package dev.balsa.chaos.net;

import java.io.IOException;
import java.util.List;

/** Assigns addresses to brokers and attaches their processes to the network. */
public interface BrokerNetwork extends AutoCloseable {
    /** Returns the broker's client listener as {@code host:port}. */
    String endpoint(int broker);

    /** Returns the broker's peer listener as {@code host:port}. */
    String peerEndpoint(int broker);

    /** Returns the address for the broker's Kafka listener as {@code host:port}. */
    String kafkaEndpoint(int broker);

    /** Returns the prefix of the broker's command line. */
    List<String> launcher(int broker);

    @Override
    void close() throws IOException;
}
