package dev.balsa.raft.liveness;

/** Shows the tests of other packages what the pacer knows about a replica. */
public final class Permits {
    private Permits() {}

    public static String describe(GroupLiveness replica) {
        return (replica.hasPermit ? "has a permit" : "has no permit")
                + (replica.queuedAs == null ? "" : ", is queued as " + replica.queuedAs);
    }
}
