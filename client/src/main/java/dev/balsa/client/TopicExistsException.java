package dev.balsa.client;

/** A topic with this name already exists. */
public final class TopicExistsException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public TopicExistsException(String message, boolean definitelyNotWritten) {
        super("TOPIC_EXISTS", message, false, definitelyNotWritten, null);
    }
}
