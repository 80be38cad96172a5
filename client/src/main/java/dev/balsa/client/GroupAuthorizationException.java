package dev.balsa.client;

/** The principal is not allowed this operation on a consumer group. */
public final class GroupAuthorizationException extends AuthorizationException {
    private static final long serialVersionUID = 1L;

    public GroupAuthorizationException(String message, boolean definitelyNotWritten) {
        super("GROUP_AUTHORIZATION_FAILED", message, definitelyNotWritten);
    }
}
