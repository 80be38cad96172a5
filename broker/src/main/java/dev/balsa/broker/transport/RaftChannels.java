package dev.balsa.broker.transport;

import io.grpc.ManagedChannel;

/** Opens gRPC channels for Raft traffic. The caller handles all reconnects and retries. */
public interface RaftChannels {
    ManagedChannel open(PeerAddress address);
}
