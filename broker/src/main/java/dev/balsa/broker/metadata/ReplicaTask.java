package dev.balsa.broker.metadata;

/** The local action that a committed metadata change requires. */
public enum ReplicaTask {
    /** Create the replica unless it exists. */
    CREATE,
    /** Stop the replica and delete its files. */
    DELETE
}
