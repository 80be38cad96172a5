package dev.balsa.chaos.workload;

/**
 * A workload client, confined to one thread. Its operations are recorded in the history under its process number; its
 * replacement after a crash gets a new number.
 */
interface Client extends AutoCloseable {
    /** Runs one operation, or a few related ones. Returns in bounded time even if the cluster is down. */
    void act();

    /** Whether the client can no longer uphold its per-process guarantees and must be replaced. */
    default boolean needsReplacement() {
        return false;
    }

    /** Stops without notifying the cluster, as far as an in-process client can. */
    default void crash() {
        close();
    }

    @Override
    void close();
}
