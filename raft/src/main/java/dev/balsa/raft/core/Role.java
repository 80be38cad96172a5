package dev.balsa.raft.core;

/** The Raft role of a replica. Learners and observers report {@link #FOLLOWER}. */
public enum Role {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER,
    HALTED
}
