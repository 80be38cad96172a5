package dev.balsa.chaos.nemesis;

/** The workload's clients as fault targets. */
@FunctionalInterface
public interface ClientTargets {
    /**
     * Crashes a client and starts a replacement. The client neither leaves its group nor commits, and its in-flight
     * requests are abandoned. Non-blocking and thread-safe.
     *
     * @param pick index of the client, modulo the number of clients
     */
    void crash(int pick);
}
