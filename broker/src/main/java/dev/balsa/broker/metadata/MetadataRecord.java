package dev.balsa.broker.metadata;

import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A record in the metadata log. Records carry all chosen ids and placements, so replay is deterministic on every
 * broker.
 */
public sealed interface MetadataRecord {

    /** Adds or replaces a broker's registration. */
    record BrokerRegistered(BrokerRegistration registration) implements MetadataRecord {}

    /** Creates a topic; its partitions follow in the same entry. */
    record TopicCreated(String name, UUID topicId, int replicationFactor, SortedMap<String, String> configs)
            implements MetadataRecord {}

    /** Replaces the topic's configuration; omitted options revert to their defaults. */
    record TopicConfigured(UUID topicId, SortedMap<String, String> configs) implements MetadataRecord {}

    /** Replaces the run-time options of a group, a broker or all brokers. */
    record ConfigsChanged(ConfigScope scope, SortedMap<String, String> configs) implements MetadataRecord {
        public ConfigsChanged {
            configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        }
    }

    /** Adds the topic's next partition. */
    record PartitionCreated(UUID topicId, PartitionImage partition) implements MetadataRecord {}

    /** Clears the restore sources of a topic. Replicas that have not been restored copy the log from their leader. */
    record RestoreFinished(UUID topicId) implements MetadataRecord {}

    /** Adds a queue to an existing topic. */
    record QueueCreated(QueueImage queue) implements MetadataRecord {}

    /** Deletes a queue. Partition leaders then drop its state. */
    record QueueDeleted(long queueId) implements MetadataRecord {}

    /** Deletes a topic with its partitions and queues. */
    record TopicDeleted(UUID topicId) implements MetadataRecord {}

    /** Allocates a block of producer ids to a broker. */
    record ProducerIdsAllocated(long firstProducerId, int count, int brokerId) implements MetadataRecord {}

    /** Sets a partition's target assignment, which its leader reaches by single-server membership changes. */
    record ReassignmentStarted(RaftGroupId group, List<Integer> brokers) implements MetadataRecord {
        public ReassignmentStarted {
            brokers = List.copyOf(brokers);
        }
    }

    /** Completes a reassignment with the voters that the partition leader committed. */
    record ReplicasChanged(RaftGroupId group, List<ReplicaId> replicas) implements MetadataRecord {
        public ReplicasChanged {
            replicas = List.copyOf(replicas);
        }
    }

    /** Raises the cluster's feature level; has no effect if the level is already as high. */
    record FeatureLevelRaised(int level) implements MetadataRecord {}

    /** A recovery declared these data directories lost. They never register or take part in a Raft group again. */
    record DirectoriesFenced(List<ReplicaId> directories) implements MetadataRecord {
        public DirectoriesFenced {
            directories = List.copyOf(directories);
        }
    }

    /** A recovery is about to continue the partition from a surviving replica. */
    record PartitionCut(RaftGroupId group, LogCut cut) implements MetadataRecord {
        /** Whether the partition exists and lacks this cut. */
        public boolean isMissingFrom(MetadataImage image) {
            PartitionAssignment assignment = image.partition(group);
            return assignment != null && !assignment.partition().hasCut(cut);
        }
    }

    /** Replaces the operator's goals. */
    record MembershipChanged(ClusterMembership membership) implements MetadataRecord {}

    /** Replaces the state of backups and restores. */
    record BackupsChanged(BackupState state) implements MetadataRecord {}

    /** Adds an id to {@link MetadataImage#tieredTopics}, or removes it. */
    record TieredTopicChanged(UUID topicId, boolean isRemoved) implements MetadataRecord {}

    /** Replaces the claim to the cluster's objects. */
    record StoreClaimed(StoreClaim claim) implements MetadataRecord {}

    /** Removes a broker that has no replicas. */
    record BrokerUnregistered(int brokerId) implements MetadataRecord {}

    /** Sets the replication factor for a topic's future partitions. Reassignments change the existing ones. */
    record ReplicationFactorChanged(UUID topicId, int replicationFactor) implements MetadataRecord {}

    /** Adds, replaces or removes the user, ACL or quota with the key of this entry. */
    record SecurityChanged(SecurityEntry entry, boolean isRemoved) implements MetadataRecord {}
}
