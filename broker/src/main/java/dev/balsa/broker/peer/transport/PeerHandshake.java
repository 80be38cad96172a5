package dev.balsa.broker.peer.transport;

import dev.balsa.broker.metadata.Ids;
import dev.balsa.proto.internal.v1.PeerHello;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Builds and validates the handshake in which brokers check each other's cluster, id and protocol version. */
final class PeerHandshake {

    static final Status NOT_ADMITTED =
            Status.UNAVAILABLE.withDescription("the lineage of the data directory has not been verified");

    static final Status OTHER_PROTOCOL = Status.FAILED_PRECONDITION.withDescription(
            "it does not speak peer protocol versions " + ProtocolVersions.SUPPORTED
                    + ": run the same version on both brokers, and check that this is its peer listener");

    private static final int MAX_LOOPS = 1_024;

    private PeerHandshake() {}

    static PeerHello hello(PeerIdentity self, ConnectionType type, int loop, int loopCount) {
        return PeerHello.newBuilder()
                .setClusterId(self.clusterId())
                .setBrokerId(self.brokerId())
                .setIncarnation(Ids.toMessage(self.incarnation()))
                .setConnectionType(type.code())
                .setLoop(loop)
                .setLoopCount(loopCount)
                .setProtocolVersion(ProtocolVersions.SUPPORTED.min())
                .setMaxProtocolVersion(ProtocolVersions.SUPPORTED.max())
                .build();
    }

    static PeerIdentity identity(PeerHello hello) {
        return new PeerIdentity(hello.getClusterId(), hello.getBrokerId(), Ids.uuid(hello.getIncarnation()));
    }

    /** Returns the error for an invalid handshake request, or null. */
    static @Nullable Status validate(PeerHello hello, PeerIdentity self) {
        Status status = validateCommon(hello, self);
        if (status != null) {
            return status;
        }
        if (hello.getBrokerId() == self.brokerId()) {
            return Status.FAILED_PRECONDITION.withDescription("broker id " + self.brokerId()
                    + " is this broker's own: give the other broker another id, or correct its peer address");
        }
        if (ConnectionType.ofCode(hello.getConnectionType()) == null) {
            return Status.FAILED_PRECONDITION.withDescription("connection type " + hello.getConnectionType()
                    + " is unknown: the brokers run incompatible versions");
        }
        if (hello.getLoop() < 0 || hello.getLoop() >= hello.getLoopCount() || hello.getLoopCount() > MAX_LOOPS) {
            return Status.FAILED_PRECONDITION.withDescription("event loop " + hello.getLoop() + " of "
                    + hello.getLoopCount() + " is invalid: set raft.loops to at most 64");
        }
        return null;
    }

    /** Returns the error for an invalid handshake response, or null. */
    static @Nullable Status validate(PeerHello response, PeerIdentity self, int expectedBrokerId) {
        Status status = validateCommon(response, self);
        if (status == null && response.getBrokerId() != expectedBrokerId) {
            return Status.FAILED_PRECONDITION.withDescription("broker " + response.getBrokerId()
                    + " is listening at the address of broker " + expectedBrokerId + ": correct the peer addresses");
        }
        return status;
    }

    private static @Nullable Status validateCommon(PeerHello hello, PeerIdentity self) {
        // Check the version first, since it determines the meaning of the other fields.
        Status versions = ProtocolVersions.of(hello).check();
        if (!versions.isOk()) {
            return versions;
        }
        if (!hello.getClusterId().equals(self.clusterId())) {
            return Status.FAILED_PRECONDITION.withDescription("broker " + hello.getBrokerId() + " belongs to cluster "
                    + printable(hello.getClusterId()) + ", broker " + self.brokerId() + " to cluster "
                    + self.clusterId() + ": correct the peer addresses or log.dir");
        }
        return null;
    }

    /** Sanitizes untrusted text for logging. */
    private static String printable(String text) {
        String head = text.length() > 64 ? text.substring(0, 64) : text;
        return head.replaceAll("[^\\x21-\\x7e]", "?");
    }
}
