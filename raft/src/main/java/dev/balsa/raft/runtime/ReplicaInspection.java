package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.LogTail;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.Predecessor;

/** A consistent view of one replica, for choosing the source of an {@link dev.balsa.raft.core.Input.ForceQuorum}. */
public record ReplicaInspection(RaftGroupId group, RaftStatus status, LogTail tail, Predecessor lastEntry) {}
