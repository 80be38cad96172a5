package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Role;
import java.util.List;

/**
 * The state that a replica last published, for monitoring.
 *
 * @param knowsLeader this replica leads or follows a leader
 * @param voters on a leader, the voters of its configuration; otherwise 0
 * @param inSyncVoters on a leader, the voters that respond and are at most a few seconds behind, including itself;
 *     otherwise 0
 * @param outOfSyncBrokers on a leader, the brokers of the other voters and of the learners; otherwise empty
 */
public record ReplicaStats(
        GroupLog log, Role role, boolean knowsLeader, int voters, int inSyncVoters, List<Integer> outOfSyncBrokers) {}
