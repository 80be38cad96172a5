package dev.balsa.client;

/**
 * A newer producer has initialized the same {@code transactional.id}, or has a newer epoch of this producer id. The
 * producer must be closed.
 */
public final class ProducerFencedException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public ProducerFencedException(String message, boolean definitelyNotWritten) {
        super("PRODUCER_FENCED", message, false, definitelyNotWritten, null);
    }
}
