package dev.balsa.chaos.coverage;

import dev.balsa.simulation.engine.InvariantViolation;
import java.util.function.Supplier;

/** The invariants of a simulated migration. {@code docs/internals/cluster-testing.md} defines each. */
public enum MigrationInvariant implements Counter {
    VERDICT_RECORDS,
    VERDICT_OFFSETS,
    VERDICT_ACCESS,
    VERDICT_PLAN,
    VERDICT_STATUS,
    FORCED_OFFSETS,
    OFFSETS_FLOW,
    MOVED_CONSUMER,
    PRODUCTION_ACCESS,
    NO_WIDER_ACCESS,
    GUIDE_SUCCEEDS;

    public InvariantViolation violation(String message) {
        return new InvariantViolation(text(), message);
    }

    /** Counts a check, and ends the run unless it holds. */
    public void require(Coverage coverage, boolean holds, Supplier<String> violation) {
        coverage.count(this);
        if (!holds) {
            throw violation(violation.get());
        }
    }
}
