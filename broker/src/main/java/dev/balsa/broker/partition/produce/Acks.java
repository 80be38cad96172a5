package dev.balsa.broker.partition.produce;

/** The durability that a produce requests or has reached: {@code acks=0}, {@code 1} or {@code all}. */
public enum Acks {
    /** Acknowledged on acceptance, with no durability guarantee. */
    NONE,
    /** On the leader's disk, or committed. */
    LEADER,
    /** Committed: on the disks of a majority. */
    QUORUM
}
