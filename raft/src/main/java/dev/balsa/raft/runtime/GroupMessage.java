package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;

/**
 * A Raft message addressed to a replica on another broker.
 *
 * @param logId the {@linkplain Configuration id} of the sender's log
 */
public record GroupMessage(RaftGroupId group, ReplicaId from, long logId, ReplicaId to, RaftMessage message) {
    /** Creates a message of a liveness session, whose receiver ignores the sender's log. */
    public GroupMessage(RaftGroupId group, ReplicaId from, ReplicaId to, RaftMessage message) {
        this(group, from, Configuration.INITIAL_LOG_ID, to, message);
    }

    public int entryCount() {
        return message instanceof RaftMessage.AppendEntries append
                ? append.entries().size()
                : 0;
    }

    /**
     * Whether this replica is the recipient. Messages for an earlier incarnation are dropped, except ObserverHello: an
     * observer that was offline may know only replaced replicas.
     */
    public boolean isFor(ReplicaId self) {
        return to.equals(self) || (message instanceof RaftMessage.ObserverHello && to.brokerId() == self.brokerId());
    }
}
