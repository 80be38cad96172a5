package dev.balsa.client;

/** The coordinator has already ended the transaction in another way. The producer must be closed. */
public final class InvalidTxnStateException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidTxnStateException(String message, boolean definitelyNotWritten) {
        super("INVALID_TRANSACTION_STATE", message, false, definitelyNotWritten, null);
    }
}
