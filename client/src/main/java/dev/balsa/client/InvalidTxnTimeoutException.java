package dev.balsa.client;

/** {@code transaction.timeout.ms} exceeds the brokers' {@code transaction.max.timeout.ms}. */
public final class InvalidTxnTimeoutException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidTxnTimeoutException(String message, boolean definitelyNotWritten) {
        super("INVALID_TRANSACTION_TIMEOUT", message, false, definitelyNotWritten, null);
    }
}
