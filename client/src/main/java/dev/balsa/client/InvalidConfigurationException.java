package dev.balsa.client;

/** A broker rejected a topic option. */
public final class InvalidConfigurationException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidConfigurationException(String message, boolean definitelyNotWritten) {
        super("INVALID_CONFIG", message, false, definitelyNotWritten, null);
    }
}
