package dev.balsa.client;

/** A record was not delivered because its transaction was aborted: by the application, a timeout or an operator. */
public final class TransactionAbortedException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public TransactionAbortedException(String message, boolean definitelyNotWritten) {
        super("TRANSACTION_ABORTED", message, false, definitelyNotWritten, null);
    }
}
