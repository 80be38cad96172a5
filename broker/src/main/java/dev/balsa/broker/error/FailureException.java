package dev.balsa.broker.error;

/** Wraps a {@link Failure}. Has no stack trace, because it signals an expected error. */
public class FailureException extends Exception {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Never serialized; converted to a gRPC status instead.
    private final Failure failure;

    public FailureException(Failure failure) {
        super(failure.reason() + ": " + failure.message(), null, false, false);
        this.failure = failure;
    }

    public Failure failure() {
        return failure;
    }
}
