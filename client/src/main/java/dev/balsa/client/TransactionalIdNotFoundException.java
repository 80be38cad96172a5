package dev.balsa.client;

/** The transactional id was never initialized, or has expired. A producer must be closed. */
public final class TransactionalIdNotFoundException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public TransactionalIdNotFoundException(String message, boolean definitelyNotWritten) {
        super("UNKNOWN_TRANSACTIONAL_ID", message, false, definitelyNotWritten, null);
    }
}
