package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;

/**
 * What a leader knows about another member when it sends new entries.
 *
 * @param isUpToDate it has stored all committed entries and was sent all others, so a commit can count on it
 * @param mayWait nothing but a commit could depend on how soon it gets the entries
 */
public record FollowerState(ReplicaId replica, boolean isVoter, boolean isUpToDate, boolean mayWait) {}
