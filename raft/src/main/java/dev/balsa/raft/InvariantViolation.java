package dev.balsa.raft;

/** Indicates a bug or disk corruption. The affected replica must halt. */
public final class InvariantViolation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isDivergence;

    InvariantViolation(String message, boolean isDivergence) {
        super(message);
        this.isDivergence = isDivergence;
    }

    /** Whether the replica has committed an entry that its leader lacks, so that its log may be the only copy. */
    public boolean isDivergence() {
        return isDivergence;
    }
}
