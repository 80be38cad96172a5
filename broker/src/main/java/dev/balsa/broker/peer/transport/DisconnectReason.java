package dev.balsa.broker.peer.transport;

import io.grpc.Status;
import java.io.EOFException;
import java.net.ConnectException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The cause of a lost peer connection, inferred from its status. */
enum DisconnectReason {
    /** Connection refused: the process is not running. */
    REFUSED,
    /** Connection reset by the peer's OS, as happens when a process dies. */
    RESET,
    /** The peer rejected the handshake: wrong cluster, id or version. */
    REJECTED,
    /** A timeout, unreachable network or graceful close: the process may still be alive. */
    OTHER;

    // The C library translates the texts. Netty's epoll transport adds Linux's error number.
    private static final Pattern REFUSED_TEXT = Pattern.compile("refused|error\\(-111\\)");
    private static final Pattern RESET_TEXT =
            Pattern.compile("reset by peer|Connection reset|Broken pipe|error\\(-(104|32)\\)");

    /**
     * Matches causes and message texts, because Java has no types for these cases. If a text changes, a crash maps to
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
        return fromCause == null ? OTHER : fromCause;
    }

    private static @Nullable DisconnectReason ofCause(@Nullable Throwable status) {
        int depth = 0;
        for (Throwable cause = status; cause != null && depth < 8; cause = cause.getCause(), depth++) {
            if (cause instanceof EOFException) {
                return RESET;
            }
            String message = cause.getMessage();
            if (message == null) {
                continue;
            }
            if (cause instanceof ConnectException
                    && REFUSED_TEXT.matcher(message).find()) {
                return REFUSED;
            }
            if (RESET_TEXT.matcher(message).find()) {
                return RESET;
            }
        }
        return null;
    }
}
