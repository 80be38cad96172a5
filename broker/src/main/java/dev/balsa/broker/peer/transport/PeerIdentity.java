package dev.balsa.broker.peer.transport;

import dev.balsa.raft.ReplicaId;
import java.util.UUID;

/** The identity that a broker presents in the peer handshake. */
public record PeerIdentity(String clusterId, int brokerId, UUID incarnation) {
    ReplicaId replica() {
        return new ReplicaId(brokerId, incarnation);
    }
}
