package dev.balsa.simulation.engine;

/** Fails a simulation run. */
public final class InvariantViolation extends RuntimeException {
    private final String invariant;

    /** @param invariant id of the violated invariant, such as {@code I4} */
    public InvariantViolation(String invariant, String message) {
        super(message);
        this.invariant = invariant;
    }

    public InvariantViolation(String invariant, String message, Throwable cause) {
        super(message, cause);
        this.invariant = invariant;
    }

    public String invariant() {
        return invariant;
    }
}
