package dev.balsa.client;

/** The principal is not allowed this operation on a transactional id. */
public final class TransactionalIdAuthorizationException extends AuthorizationException {
    private static final long serialVersionUID = 1L;

    public TransactionalIdAuthorizationException(String message, boolean definitelyNotWritten) {
        super("TRANSACTIONAL_ID_AUTHORIZATION_FAILED", message, definitelyNotWritten);
    }
}
