package dev.balsa.broker.backup;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.grpc.GrpcPeerCalls;
import dev.balsa.broker.grpc.PeerServices;
import dev.balsa.broker.peer.PeerCalls;
import java.time.Duration;

/** Brokers that are all down. */
final class NoStorePeers {
    private NoStorePeers() {}

    static StorePeers create() {
        PeerCalls unreachable = new GrpcPeerCalls(new PeerServices(new BrokerIdentity("cluster", 1)), _ -> null);
        return new StorePeers(unreachable, Duration.ofSeconds(1), _ -> true, () -> 1);
    }
}
