package dev.balsa.broker.peer;

import io.grpc.ManagedChannel;

/** Opens channels for unary calls to other brokers. */
public interface CallChannels {
    /** @param endpoint host:port */
    ManagedChannel open(String endpoint);
}
