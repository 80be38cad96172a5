package dev.balsa.client;

/** A batch has a timestamp further ahead than the topic's {@code message.timestamp.after.max.ms}. */
public final class InvalidTimestampException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidTimestampException(String message, boolean definitelyNotWritten) {
        super("INVALID_TIMESTAMP", message, false, definitelyNotWritten, null);
    }
}
