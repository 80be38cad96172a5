package dev.balsa.client;

/** A topic name is illegal, or names an internal topic. */
public final class InvalidTopicException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidTopicException(String message, boolean definitelyNotWritten) {
        super("INVALID_NAME", message, false, definitelyNotWritten, null);
    }
}
