package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.Endpoint;
import io.grpc.ManagedChannel;

/** Opens gRPC channels for Raft traffic. The caller handles all reconnects and retries. */
public interface RaftChannels {
    ManagedChannel open(Endpoint address);

    /** Opens a channel for entries, which stays open while its pings wait behind them. */
    default ManagedChannel openForData(Endpoint address) {
        return open(address);
    }
}
