package dev.balsa.client;

/**
 * The client and a broker could not establish each other's identity; {@link #reason} tells why. Retrying with the same
 * configuration does not help, and a producer must be closed.
 */
public final class AuthenticationException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public AuthenticationException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, false, definitelyNotWritten, null);
    }
}
