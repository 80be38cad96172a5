package dev.balsa.broker.coverage;

/** Learns that a {@link RareBranch} has run. Called on any thread, and must not affect the broker. */
@FunctionalInterface
public interface RareBranches {
    /** The implementation outside the simulator. */
    RareBranches NONE = _ -> {};

    void mark(RareBranch branch);
}
