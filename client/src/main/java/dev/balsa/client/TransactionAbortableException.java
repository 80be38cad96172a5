package dev.balsa.client;

/**
 * The open transaction can no longer commit. Call {@code abortTransaction}, after which the producer is usable again.
 * The cause is the first error of the transaction, and {@link #reason} is its reason.
 */
public final class TransactionAbortableException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public TransactionAbortableException(BalsaException cause) {
        super(
                cause.reason(),
                "the transaction cannot commit and must be aborted: " + cause.description(),
                false,
                true,
                cause);
    }
}
