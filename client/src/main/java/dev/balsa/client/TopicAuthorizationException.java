package dev.balsa.client;

/** The principal is not allowed this operation on a topic. */
public final class TopicAuthorizationException extends AuthorizationException {
    private static final long serialVersionUID = 1L;

    public TopicAuthorizationException(String message, boolean definitelyNotWritten) {
        super("TOPIC_AUTHORIZATION_FAILED", message, definitelyNotWritten);
    }
}
