package dev.balsa.client;

/** The brokers or their feature level do not support the request. */
public final class UnsupportedVersionException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public UnsupportedVersionException(String message, boolean definitelyNotWritten) {
        super("UNSUPPORTED_VERSION", message, false, definitelyNotWritten, null);
    }
}
