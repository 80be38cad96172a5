package dev.balsa.client;

/** A newer epoch of this producer id exists. The producer must be closed. */
public final class ProducerFencedException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public ProducerFencedException(String message, boolean definitelyNotWritten) {
        super("PRODUCER_FENCED", message, false, definitelyNotWritten, null);
    }
}
