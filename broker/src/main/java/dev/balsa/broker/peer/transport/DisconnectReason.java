package dev.balsa.broker.peer.transport;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.ConnectException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The cause of a lost peer connection, inferred from its gRPC status. */
enum DisconnectReason {
    /** Connection refused: the process is not running. */
    REFUSED,
    /** Connection reset by the peer's OS, as happens when a process dies. */
    RESET,
    /** The peer rejected the handshake: wrong cluster, id or version. */
    REJECTED,
    /** A timeout, unreachable network or graceful close: the process may still be alive. */
    OTHER;

    /** gRPC's descriptions of an unexpected EOF after and during protocol negotiation. */
    private static final List<String> CLOSED_BY_PEER =
            List.of("Network closed", "Connection closing while performing protocol negotiation");

    /**
     * Matches causes and message texts, because gRPC has no codes for these cases. If a text changes, a crash maps to
     * {@link #OTHER}, which only slows failover, and a real-socket test fails.
     */
    static DisconnectReason of(Status status) {
        if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
            return REJECTED;
        }
        if (status.getCode() != Status.Code.UNAVAILABLE) {
            return OTHER;
        }
        DisconnectReason fromCause = ofCause(status.getCause());
        if (fromCause != null) {
            return fromCause;
        }
        String description = String.valueOf(status.getDescription());
        return CLOSED_BY_PEER.stream().anyMatch(description::startsWith) ? RESET : OTHER;
    }

    private static @Nullable DisconnectReason ofCause(@Nullable Throwable status) {
        int depth = 0;
        for (Throwable cause = status; cause != null && depth < 8; cause = cause.getCause(), depth++) {
            String message = cause.getMessage();
            if (message == null || cause instanceof StatusRuntimeException) {
                continue;
            }
            if (cause instanceof ConnectException && message.contains("refused")) {
                return REFUSED;
            }
            if (message.contains("reset by peer")
                    || message.contains("Connection reset")
                    || message.contains("Broken pipe")) {
                return RESET;
            }
        }
        return null;
    }
}
