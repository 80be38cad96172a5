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
}
