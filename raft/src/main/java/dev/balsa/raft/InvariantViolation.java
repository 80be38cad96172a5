package dev.balsa.raft;

/** Indicates a bug or disk corruption. The affected replica must halt. */
public final class InvariantViolation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvariantViolation(String message) {
        super(message);
    }
}
