package dev.balsa.client;

/** A partition count is out of range. */
public final class InvalidPartitionsException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidPartitionsException(String message, boolean definitelyNotWritten) {
        super("INVALID_PARTITIONS", message, false, definitelyNotWritten, null);
    }
}
