package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.PeerHello;
import java.util.OptionalInt;

/** The peer protocol versions that a broker supports, both bounds inclusive. */
record ProtocolVersions(int min, int max) {
    static final ProtocolVersions SUPPORTED = new ProtocolVersions(4, 4);

    static ProtocolVersions of(PeerHello hello) {
        return new ProtocolVersions(
                hello.getProtocolVersion(), Math.max(hello.getProtocolVersion(), hello.getMaxProtocolVersion()));
    }

    /** Returns the highest version in both ranges, or empty if they do not overlap. */
    OptionalInt negotiate(ProtocolVersions peer) {
        int highest = Math.min(max, peer.max);
        return highest >= Math.max(min, peer.min) ? OptionalInt.of(highest) : OptionalInt.empty();
    }

    @Override
    public String toString() {
        return min + " to " + max;
    }
}
