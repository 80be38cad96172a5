package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import java.util.UUID;

/**
 * The immutable identity of a replica on this broker.
 *
 * @param topic the topic name, for display and directory names; internal topics start with {@code __}
 * @param topicId distinguishes topics re-created under the same name
 * @param self this replica
 * @param logId tells this log from the replica's earlier and later ones; see {@link Configuration}
 * @param initialConfiguration the group's first configuration, or one without voters for a replica that is added
 *     later or rebuilt
 */
public record GroupDescriptor(
        RaftGroupId group,
        String topic,
        UUID topicId,
        int partition,
        ReplicaId self,
        long logId,
        Configuration initialConfiguration) {

    /** Describes one of the logs with which the group is created. */
    public GroupDescriptor(
            RaftGroupId group,
            String topic,
            UUID topicId,
            int partition,
            ReplicaId self,
            Configuration initialConfiguration) {
        this(group, topic, topicId, partition, self, Configuration.INITIAL_LOG_ID, initialConfiguration);
    }
}
