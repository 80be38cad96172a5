package dev.balsa.broker.testing;

import dev.balsa.broker.replication.reassignment.TargetAssignment;

/** A target assignment that never requests a reassignment. */
public final class NoReassignment implements TargetAssignment {
    @Override
    public Target target() {
        return Target.NONE;
    }

    @Override
    public void onReached(Target target) {
        throw new AssertionError("unexpected reassignment to " + target + " completed");
    }
}
