package dev.balsa.client;

/** A broker rejected a batch because one of its records is invalid. */
public final class InvalidRecordException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidRecordException(String message, boolean definitelyNotWritten) {
        super("INVALID_RECORD", message, false, definitelyNotWritten, null);
    }
}
