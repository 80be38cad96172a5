package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.DeadLetterOwner;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.OwnershipEpoch;
import dev.balsa.proto.v1.ImportMirrorQueueRequest;
import dev.balsa.proto.v1.MirrorPromotion;
import dev.balsa.proto.v1.PutMirrorRequest;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A request to the controller. Its arguments are not yet validated. */
public sealed interface ControllerCommand {
    record RegisterBroker(BrokerRegistration registration) implements ControllerCommand {}

    /**
     * @param partitions 0 for the default
     * @param replicationFactor 0 for the default
     * @param validateOnly check everything, change nothing
     * @param assignments the brokers of each partition, instead of the two numbers; empty to let the controller choose
     */
    record CreateTopic(
            String name,
            int partitions,
            int replicationFactor,
            Map<String, String> configs,
            boolean validateOnly,
            List<List<Integer>> assignments)
            implements ControllerCommand {
        public CreateTopic(
                String name, int partitions, int replicationFactor, Map<String, String> configs, boolean validateOnly) {
            this(name, partitions, replicationFactor, configs, validateOnly, List.of());
        }
    }

    /**
     * Creates an internal topic unless it exists.
     *
     * @param replicationFactor 0 for 3, or the number of brokers if that is lower
     */
    record CreateInternalTopic(String name, int partitions, int replicationFactor) implements ControllerCommand {}

    /**
     * @param partitions the new total
     * @param assignments the brokers of each new partition; empty to let the controller choose
     */
    record AddPartitions(String name, int partitions, boolean validateOnly, List<List<Integer>> assignments)
            implements ControllerCommand {
        public AddPartitions(String name, int partitions) {
            this(name, partitions, false, List.of());
        }
    }

    /**
     * @param set options and their new values
     * @param reset names of options that go back to their defaults
     * @param validateOnly check everything, change nothing
     */
    record AlterTopic(String name, Map<String, String> set, List<String> reset, boolean validateOnly)
            implements ControllerCommand {
        public AlterTopic {
            set = Map.copyOf(set);
            reset = List.copyOf(reset);
        }
    }

    /**
     * Changes the options of a topic, a group, a broker or all brokers, atomically.
     *
     * @param replaces resets the options that the changes do not name
     * @param validateOnly check everything, change nothing
     * @param caller becomes the owner of a dead-letter topic that the changes set; null leaves it without one
     */
    record AlterConfigs(
            ConfigScope scope,
            List<ConfigChange> changes,
            boolean replaces,
            boolean validateOnly,
            @Nullable DeadLetterOwner caller)
            implements ControllerCommand {
        public AlterConfigs(ConfigScope scope, List<ConfigChange> changes, boolean replaces, boolean validateOnly) {
            this(scope, changes, replaces, validateOnly, null);
        }
    }

    record DeleteTopic(String name) implements ControllerCommand {}

    /** @param emptyTopicId the id of the existing topic, if the caller has found that it never had a record */
    record PutMirror(PutMirrorRequest request, @Nullable UUID emptyTopicId) implements ControllerCommand {}

    record ImportMirrorQueue(ImportMirrorQueueRequest request) implements ControllerCommand {}

    /** @param timeMs the cluster time */
    record PromoteMirrors(List<MirrorPromotion> topics, long timeMs) implements ControllerCommand {}

    /** Has no effect if the group has a queue on the topic. */
    record CreateQueue(String group, UUID topicId, List<Long> startOffsets) implements ControllerCommand {}

    /** Skips unknown ids, so that a repeated command never deletes a newer queue. */
    record DeleteQueues(List<Long> queueIds) implements ControllerCommand {}

    /** Has no effect unless the ownership epoch is newer than the current one. */
    record AdvanceOwnership(OwnershipEpoch epoch) implements ControllerCommand {}

    /** Forgets deleted topics that have no tiered objects left. */
    record ForgetDeletedTopics(List<UUID> topicIds) implements ControllerCommand {}

    /** Records topics that the metadata has no trace of as deleted, so that their tiered objects become garbage. */
    record DeleteOrphanedTopics(List<UUID> topicIds) implements ControllerCommand {}

    record AllocateProducerIds(int brokerId) implements ControllerCommand {}

    /**
     * @param brokers the target assignment, in order of leader preference
     * @param validateOnly check everything, change nothing
     * @param allowsDownBrokers whether the reassignment may wait for a new broker to return
     */
    record ReassignPartition(
            String topic,
            int partition,
            List<Integer> brokers,
            boolean validateOnly,
            Resizing resizing,
            boolean allowsDownBrokers)
            implements ControllerCommand {
        public ReassignPartition {
            brokers = List.copyOf(brokers);
        }

        public ReassignPartition(String topic, int partition, List<Integer> brokers, boolean validateOnly) {
            this(topic, partition, brokers, validateOnly, Resizing.TEMPORARY, false);
        }
    }

    /** The policy for a reassignment that changes the number of replicas. */
    enum Resizing {
        FORBIDDEN,
        /** The topic's replication factor follows once all of its partitions have the new number. */
        PERMANENT,
        /** The topic's replication factor stays. */
        TEMPORARY
    }

    /** Sends a partition back to the brokers that it had before its reassignment. */
    record CancelReassignment(String topic, int partition) implements ControllerCommand {}

    /**
     * Reports that the partition leader has committed a configuration with exactly these voters.
     *
     * @param assignmentEpoch identifies the target assignment, so that stale reports are ignored
     */
    record ReportReplicas(RaftGroupId group, int assignmentEpoch, List<ReplicaId> replicas)
            implements ControllerCommand {
        public ReportReplicas {
            replicas = List.copyOf(replicas);
        }
    }

    /** Records whether a broker reports a divergence. Has no effect unless this data directory is registered. */
    record ReportDivergence(ReplicaId broker, boolean hasDivergence) implements ControllerCommand {}

    /** Raises the feature level, if every registered broker supports the new one. */
    record RaiseFeatureLevel(int level) implements ControllerCommand {}

    /** Records data directories that a recovery declared lost. */
    record FenceDirectories(List<ReplicaId> directories) implements ControllerCommand {
        public FenceDirectories {
            directories = List.copyOf(directories);
        }
    }

    /** Records where a recovery continues partitions. Skips those that are deleted or already have the truncation. */
    record RecordTruncations(SortedMap<RaftGroupId, LogTruncation> truncations) implements ControllerCommand {
        public RecordTruncations {
            truncations = Collections.unmodifiableSortedMap(new TreeMap<>(truncations));
        }
    }

    /** @param validateOnly check everything, change nothing */
    record ChangeMembership(MembershipRequest request, QuorumSurvey survey, boolean validateOnly)
            implements ControllerCommand {}

    /**
     * Takes the next steps towards the operator's goals. The active controller submits it periodically.
     *
     * @param metadataMembers ids of the brokers that are in the configuration of the metadata group
     */
    record AdvanceMoves(Set<Integer> metadataMembers, long term) implements ControllerCommand {}

    /** Computes the next state from the metadata after all earlier commands. Runs on the event loop. */
    @FunctionalInterface
    interface BackupChange {
        /** @throws FailureException the error to reject the command with */
        BackupState apply(MetadataImage image) throws FailureException;
    }

    /** Executes other commands and then changes the state of backups, atomically. */
    record ChangeBackups(BackupChange change, List<ControllerCommand> before) implements ControllerCommand {
        public ChangeBackups(BackupChange change) {
            this(change, List.of());
        }
    }

    record Restore(RestoreRequest request) implements ControllerCommand {}

    record ChangeSecurity(SecurityRequest request) implements ControllerCommand {}

    /** Tests the metadata as it is after all earlier commands, committed or not. Runs on the event loop. */
    @FunctionalInterface
    interface Condition {
        /** @throws FailureException the error to reject the command with */
        void check(MetadataImage image) throws FailureException;
    }

    /** Executes a command only if the condition holds. */
    record Conditional(Condition condition, ControllerCommand command) implements ControllerCommand {}

    /** Counts a command and what it creates to a tenant's fair share. Must be the outermost command. */
    record Owned(String owner, ControllerCommand command) implements ControllerCommand {}
}
