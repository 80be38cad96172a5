package dev.balsa.broker.bootstrap;

/** The decision that this node's data must move to quarantine. */
public record Eviction(Cause cause, String detail) {
    /** The reason why the directory cannot keep its identity. */
    public enum Cause {
        /** The directory was restored from an older copy. */
        ROLLED_BACK,
        /** Other replicas continued without entries that this directory may hold as committed. */
        DIVERGED,
        /** The cluster was recovered without this directory. */
        FENCED
    }

    /** Returns the text that is stored with the quarantined data; it starts with the name of the cause. */
    public String reason() {
        return cause + ": " + detail;
    }
}
