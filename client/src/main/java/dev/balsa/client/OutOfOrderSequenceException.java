package dev.balsa.client;

/** The broker repeatedly rejected the producer's sequence numbers. */
public final class OutOfOrderSequenceException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public OutOfOrderSequenceException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, false, definitelyNotWritten, null);
    }
}
