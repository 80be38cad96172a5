package dev.balsa.broker.error;

import dev.balsa.common.error.ErrorReason;

/** Wraps a {@link Failure}. Has no stack trace, because it signals an expected error. */
public class FailureException extends Exception {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Never serialized; converted to a gRPC status instead.
    private final Failure failure;

    public FailureException(Failure failure) {
        super(failure.reason() + ": " + failure.message(), null, false, false);
        this.failure = failure;
    }

    public FailureException(ErrorReason reason, String message) {
        this(Failure.of(reason, message));
    }

    /** Rejects a request with {@link ErrorReason#INVALID_REQUEST}. */
    public static FailureException invalid(String message) {
        return new FailureException(ErrorReason.INVALID_REQUEST, message);
    }

    public Failure failure() {
        return failure;
    }
}
