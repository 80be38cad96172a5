package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.PeerHello;

/** Decides which peers may open Raft connections. Called on network threads; must not block. */
public interface PeerAdmission {
    /** Adds this node's start id and journal positions to a handshake that it sends. */
    default PeerHello stamp(PeerHello hello) {
        return hello;
    }

    /** Returns whether the sender of a handshake is admitted. A rejected peer retries. */
    boolean admits(PeerHello hello);

    /** Returns an admission that also adds this broker's batch limit to its handshakes. */
    default PeerAdmission withMaxBatchBytes(int maxBytes) {
        PeerAdmission admission = this;
        return new PeerAdmission() {
            @Override
            public PeerHello stamp(PeerHello hello) {
                return admission.stamp(hello).toBuilder()
                        .setMaxBatchBytes(maxBytes)
                        .build();
            }

            @Override
            public boolean admits(PeerHello hello) {
                return admission.admits(hello);
            }
        };
    }
}
