package dev.balsa.client.net;

import io.grpc.ManagedChannel;

/** Opens connections to brokers. */
@FunctionalInterface
public interface ChannelFactory {
    /**
     * Creates a channel that connects on first use.
     *
     * @param endpoint host:port
     * @throws IllegalArgumentException if the endpoint is malformed
     */
    ManagedChannel open(String endpoint);

    /** Returns a factory whose channels do their I/O on the given loop. Only the loop's owner thread may use it. */
    default ChannelFactory servedBy(SocketLoop sockets) {
        return this;
    }
}
