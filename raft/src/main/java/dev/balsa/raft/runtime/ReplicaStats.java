package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Role;

/**
 * The state that a replica last published, for monitoring.
 *
 * @param knowsLeader this replica leads or follows a leader
 * @param voters on a leader, the voters of its configuration; otherwise 0
 * @param inSyncVoters on a leader, the voters that respond and are at most a few seconds behind, including itself;
 *     otherwise 0
 */
public record ReplicaStats(GroupLog log, Role role, boolean knowsLeader, int voters, int inSyncVoters) {}
