package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.peer.Traffic;
import dev.balsa.common.net.Endpoint;
import io.grpc.ManagedChannel;

/** Opens gRPC channels for Raft traffic. The caller handles all reconnects and retries. */
public interface RaftChannels {
    ManagedChannel open(Endpoint address);

    /** Opens a channel for entries, which stays open while its pings wait behind them. */
    default ManagedChannel openForData(Endpoint address) {
        return open(address);
    }

    /** Returns a factory whose channels take the current detours. */
    default RaftChannels following(PeerRoutes routes) {
        CallChannels control = routes.follow(Traffic.RAFT_CONTROL, endpoint -> open(Endpoint.parse(endpoint)));
        CallChannels data = routes.follow(Traffic.RAFT_DATA, endpoint -> openForData(Endpoint.parse(endpoint)));
        return new RaftChannels() {
            @Override
            public ManagedChannel open(Endpoint address) {
                return control.open(address.toString());
            }

            @Override
            public ManagedChannel openForData(Endpoint address) {
                return data.open(address.toString());
            }
        };
    }
}
