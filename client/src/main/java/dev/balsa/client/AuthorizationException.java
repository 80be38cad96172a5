package dev.balsa.client;

/**
 * The ACLs do not allow the operation to this client's principal. Retrying does not help until an administrator changes
 * them.
 */
public abstract class AuthorizationException extends BalsaException {
    private static final long serialVersionUID = 1L;

    AuthorizationException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, false, definitelyNotWritten, null);
    }
}
