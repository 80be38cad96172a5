package dev.balsa.broker.peer.transport;

import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.tls.HandshakeErrors;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Explains a probe or Raft connection to another broker that has failed because of TLS. */
public final class PeerTlsErrors {
    private PeerTlsErrors() {}

    /** Returns null if the call has failed for another reason. */
    public static @Nullable String describe(Status status) {
        String handshake = HandshakeErrors.describe(status.getCause());
        if (ErrorReason.TLS_REQUIRED.code().value() == status.getCode().value()) {
            return "the broker requires TLS; " + PeerTlsMode.REMEDY;
        }
        return HandshakeErrors.NO_TLS.equals(handshake) ? handshake + "; " + PeerTlsMode.REMEDY : handshake;
    }
}
