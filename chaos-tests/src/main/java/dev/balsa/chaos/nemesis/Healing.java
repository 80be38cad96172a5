package dev.balsa.chaos.nemesis;

import java.io.IOException;

/** Undoes a fault. Called once. */
@FunctionalInterface
public interface Healing {
    void heal() throws IOException;

    /** For faults that leave nothing to undo. */
    Healing NOTHING = () -> {};
}
