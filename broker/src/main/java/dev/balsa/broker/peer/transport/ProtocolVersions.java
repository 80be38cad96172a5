package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.PeerHello;
import io.grpc.Status;
import java.util.OptionalInt;

/** The peer protocol versions that a broker supports, both bounds inclusive. */
public record ProtocolVersions(int min, int max) {
    public static final ProtocolVersions SUPPORTED = new ProtocolVersions(12, 12);

    static ProtocolVersions of(PeerHello hello) {
        return new ProtocolVersions(hello.getProtocolVersion(), hello.getMaxProtocolVersion());
    }

    /** Returns the highest version in both ranges, or empty if they do not overlap. */
    OptionalInt negotiate(ProtocolVersions peer) {
        int highest = Math.min(max, peer.max);
        return highest >= Math.max(min, peer.min) ? OptionalInt.of(highest) : OptionalInt.empty();
    }

    /** Returns {@code OK} if these versions of a peer overlap with this broker's, and otherwise the error. */
    Status check() {
        return SUPPORTED.negotiate(this).isPresent()
                ? Status.OK
                : Status.FAILED_PRECONDITION.withDescription("one broker supports peer protocol versions " + this
                        + ", and the other " + SUPPORTED + ": run the same version on both brokers");
    }

    @Override
    public String toString() {
        return min + " to " + max;
    }
}
