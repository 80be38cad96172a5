package dev.balsa.client;

/** A topic or partition does not exist, or the broker has not learned of it yet. */
public final class UnknownTopicOrPartitionException extends RetriableException {
    private static final long serialVersionUID = 1L;

    public UnknownTopicOrPartitionException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, definitelyNotWritten, null);
    }
}
