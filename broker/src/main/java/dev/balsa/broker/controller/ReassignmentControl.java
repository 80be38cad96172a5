package dev.balsa.broker.controller;

import dev.balsa.broker.controller.ControllerCommand.ReassignPartition;
import dev.balsa.broker.controller.ControllerCommand.ReportReplicas;
import dev.balsa.broker.controller.ControllerCommand.Resizing;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Records target assignments and completed reassignments. The partition leader performs the membership changes, since
 * only a Raft group can change its own voters.
 */
final class ReassignmentControl {
    private final LiveBrokers live;

    ReassignmentControl(LiveBrokers live) {
        this.live = live;
    }

    CommandDecision reassign(MetadataImage image, ReassignPartition request) throws FailureException {
        TopicImage topic = CommandEvaluator.requireTopic(image, request.topic());
        PartitionImage partition = requirePartition(topic, request.partition());
        checkBrokers(image, partition, request.brokers(), request.allowsDownBrokers());
        if (request.brokers().size() != partition.brokers().size()) {
            if (request.resizing() == ControllerCommand.Resizing.FORBIDDEN) {
                throw new FailureException(
                        ErrorReason.INVALID_REPLICATION_FACTOR,
                        "the partition has " + partition.brokers().size()
                                + " replicas; list as many, or allow a change of the replication factor");
            }
            ConfigControl.checkMinInSync(topic.configs(), request.brokers().size());
        }
        CommandDecision decision = retarget(image, topic, partition, request.brokers(), request.resizing());
        return request.validateOnly() ? new CommandDecision(List.of(), decision.result()) : decision;
    }

    /** The leader may already have changed the voters, so a cancellation is a reassignment to the origin. */
    static CommandDecision cancel(MetadataImage image, ControllerCommand.CancelReassignment request)
            throws FailureException {
        TopicImage topic = CommandEvaluator.requireTopic(image, request.topic());
        PartitionImage partition = requirePartition(topic, request.partition());
        if (!partition.changesBrokers()) {
            throw new FailureException(
                    ErrorReason.NO_REASSIGNMENT_IN_PROGRESS,
                    "the partition is on brokers " + partition.brokers() + " and is not moving; reassign it instead");
        }
        for (int id : partition.currentBrokers()) {
            if (image.membership().isDecommissioning(id) && !partition.target().contains(id)) {
                throw ManualPlacement.invalid("the partition is leaving broker " + id
                        + ", which is being decommissioned; end that with `balsa broker undrain " + id + "`");
            }
        }
        if (image.fenced().containsAll(partition.replicas())) {
            throw ManualPlacement.invalid("a recovery has declared all former replicas lost; let the move complete");
        }
        List<Integer> origin = partition.currentBrokers();
        MembershipControl.requireHosts(image, origin, origin.size());
        return retarget(image, topic, partition, origin, Resizing.PERMANENT);
    }

    private static CommandDecision retarget(
            MetadataImage image, TopicImage topic, PartitionImage partition, List<Integer> brokers, Resizing resizing) {
        List<MetadataRecord> records = new ArrayList<>();
        if (!partition.brokers().equals(brokers)) {
            records.add(MetadataRecords.reassignmentStarted(partition.group(), brokers));
        }
        MetadataImage after = new ImageBuilder(image).applyAll(records).image();
        if (resizing == Resizing.PERMANENT
                && brokers.size() != partition.brokers().size()) {
            records.addAll(followReplicas(after, topic.name()));
        }
        PartitionAssignment assignment = Objects.requireNonNull(after.partition(partition.group()));
        return new CommandDecision(records, new CommandResult.ReassignmentAccepted(assignment.partition()));
    }

    /** Changes the topic's replication factor if all of its partitions are assigned another number of replicas. */
    static List<MetadataRecord> followReplicas(MetadataImage image, String name) {
        TopicImage topic = Objects.requireNonNull(image.topic(name));
        int replicas = topic.partitions().getFirst().brokers().size();
        boolean follows = replicas != topic.replicationFactor()
                && !TopicName.isInternal(name)
                && !image.membership().resizing().containsKey(topic.id())
                && topic.partitions().stream().allMatch(one -> one.brokers().size() == replicas);
        return follows ? List.of(MetadataRecords.replicationFactorChanged(topic.id(), replicas)) : List.of();
    }

    private static PartitionImage requirePartition(TopicImage topic, int partition) throws FailureException {
        if (partition < 0 || partition >= topic.partitions().size()) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_PARTITION,
                    "topic " + topic.name() + " has partitions 0 to "
                            + (topic.partitions().size() - 1) + ", not " + partition);
        }
        return topic.partitions().get(partition);
    }

    /**
     * Assigns a broker that registers, or whose decommission has been ended, to every partition of an internal topic
     * that has fewer than three replicas, unless a decommission would then lack a host.
     */
    static List<MetadataRecord> growInternalTopics(MetadataImage image, BrokerRegistration broker) {
        if (broker.controllerOnly() || image.membership().isDecommissioning(broker.id())) {
            return List.of();
        }
        boolean addsHost = image.broker(broker.id()) == null;
        List<MetadataRecord> records = new ArrayList<>();
        for (PartitionAssignment assignment : image.partitions().values()) {
            List<Integer> brokers = new ArrayList<>(assignment.partition().brokers());
            if (TopicName.isInternal(assignment.topic())
                    && !image.membership().fixedSize().contains(assignment.topicId())
                    && brokers.size() < ControllerSettings.RECOMMENDED_REPLICATION_FACTOR
                    && !brokers.contains(broker.id())
                    && (addsHost || !MovePlanner.blocksDecommission(image, brokers, brokers.size() + 1))) {
                brokers.add(broker.id());
                records.add(MetadataRecords.reassignmentStarted(
                        assignment.partition().group(), brokers));
            }
        }
        return records;
    }

    private void checkBrokers(MetadataImage image, PartitionImage partition, List<Integer> brokers, boolean allowsDown)
            throws FailureException {
        ManualPlacement.checkShape(partition.partition(), brokers);
        for (int id : brokers) {
            BrokerRegistration broker = image.broker(id);
            if (broker == null || broker.controllerOnly()) {
                throw new FailureException(
                        ErrorReason.UNKNOWN_BROKER,
                        broker == null
                                ? "there is no broker " + id
                                : "broker " + id + " is a controller only and holds no partitions");
            }
            if (!partition.brokers().contains(id) && image.membership().isDecommissioning(id)) {
                throw FailureException.invalid(
                        "broker " + id + " is being decommissioned and takes no replicas; choose another");
            }
            if (!partition.brokers().contains(id) && !live.isAlive(id) && !allowsDown) {
                throw new FailureException(
                        ErrorReason.TOO_FEW_BROKERS,
                        "broker " + id + " is not alive and cannot take a replica; start it first");
            }
            if (!partition.brokers().contains(id) && !partition.currentBrokers().contains(id)) {
                CapacityCheck.requireOneMore(image, id, live);
            }
        }
        if (brokers.size() > partition.brokers().size()) {
            MembershipControl.requireHosts(image, brokers, brokers.size());
        }
    }

    /** Ignores a report for a superseded target; the leader reports again when it reaches the new one. */
    static CommandDecision complete(MetadataImage image, ReportReplicas report) {
        PartitionAssignment assignment = image.partition(report.group());
        CommandResult result = new CommandResult.ReplicasReported();
        if (assignment == null
                || assignment.partition().assignmentEpoch() != report.assignmentEpoch()
                || !image.targetReplicas(assignment.partition()).equals(report.replicas())
                || isRecorded(assignment.partition(), report)) {
            return new CommandDecision(List.of(), result);
        }
        return new CommandDecision(List.of(MetadataRecords.replicasChanged(report.group(), report.replicas())), result);
    }

    private static boolean isRecorded(PartitionImage partition, ReportReplicas report) {
        return partition.target().isEmpty()
                && partition.leaving().isEmpty()
                && partition.replicas().equals(report.replicas());
    }
}
