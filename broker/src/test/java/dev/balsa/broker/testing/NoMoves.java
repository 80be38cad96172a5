package dev.balsa.broker.testing;

import dev.balsa.broker.movement.TargetAssignment;

/** A group whose replicas stay where they are. */
public final class NoMoves implements TargetAssignment {
    @Override
    public Target target() {
        return Target.NONE;
    }

    @Override
    public void onReached(Target wish) {
        throw new AssertionError("nothing was wanted, " + wish + " arrived");
    }
}
