package dev.balsa.raft.liveness;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;

/**
 * The address of a liveness message. Hosts assign groups to event loops by id, so the group selects the same pair of
 * loops for good, even after it is deleted.
 */
public record Route(RaftGroupId group, ReplicaId self, ReplicaId peer) {}
