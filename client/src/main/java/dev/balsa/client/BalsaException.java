package dev.balsa.client;

import dev.balsa.common.error.ErrorReason;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Base class of client errors. {@link #reason} is a stable, machine-readable code; the message is for humans.
 *
 * <p>For writes, check {@link #definitelyNotWritten}: if it is {@code false}, the records may be in the log or appear
 * later.
 */
public class BalsaException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String description;
    private final String reason;
    private final boolean retriable;
    private final boolean definitelyNotWritten;

    /**
     * @param reason a protocol {@code Reason} without its prefix, or a client-side code
     * @param retriable whether an identical retry may succeed
     */
    public BalsaException(
            String reason, String message, boolean retriable, boolean definitelyNotWritten, @Nullable Throwable cause) {
        super(message + " (" + reason + ")", cause);
        this.description = message;
        this.reason = reason;
        this.retriable = retriable;
        this.definitelyNotWritten = definitelyNotWritten;
    }

    /** Returns the message without the reason. */
    final String description() {
        return description;
    }

    /** Returns the error code, for example {@code UNKNOWN_TOPIC}. */
    public final String reason() {
        return reason;
    }

    /**
     * Returns {@link #reason} as a constant. Empty for a client-side code such as {@code TIMEOUT}, and for a reason of
     * a later broker, which {@link #reason} reports as its gRPC status.
     */
    public final Optional<ErrorReason> errorReason() {
        return ErrorReason.named(reason);
    }

    /** Returns whether repeating the call may succeed. Check {@link #definitelyNotWritten} before repeating a write. */
    public final boolean isRetriable() {
        return retriable;
    }

    /** Returns true if nothing was or will be written, false if the outcome is unknown. True for reads. */
    public final boolean definitelyNotWritten() {
        return definitelyNotWritten;
    }
}
