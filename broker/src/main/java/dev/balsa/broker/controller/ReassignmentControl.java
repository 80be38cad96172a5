package dev.balsa.broker.controller;

import dev.balsa.broker.controller.ControllerCommand.ReassignPartition;
import dev.balsa.broker.controller.ControllerCommand.ReportReplicas;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.MetadataRecord.ReassignmentStarted;
import dev.balsa.broker.metadata.MetadataRecord.ReplicasChanged;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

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
        if (request.partition() < 0 || request.partition() >= topic.partitions().size()) {
            throw failure(
                    ErrorReason.UNKNOWN_PARTITION,
                    "topic " + topic.name() + " has partitions 0 to "
                            + (topic.partitions().size() - 1) + ", not " + request.partition());
        }
        PartitionImage partition = topic.partitions().get(request.partition());
        checkBrokers(image, partition, request.brokers());
        ReassignmentStarted record = new ReassignmentStarted(partition.group(), request.brokers());
        boolean changes = !partition.brokers().equals(request.brokers());
        MetadataImage after = changes ? new ImageBuilder(image).apply(record).image() : image;
        PartitionAssignment assignment = after.partition(partition.group());
        return new CommandDecision(
                changes && !request.validateOnly() ? List.of(record) : List.of(),
                new CommandResult.ReassignmentAccepted(assignment == null ? partition : assignment.partition()));
    }

    /** Assigns a registering broker to every partition of an internal topic that has fewer than three replicas. */
    static List<MetadataRecord> growInternalTopics(MetadataImage image, BrokerRegistration broker) {
        if (broker.controllerOnly() || image.membership().isDecommissioning(broker.id())) {
            return List.of();
        }
        List<MetadataRecord> records = new ArrayList<>();
        for (PartitionAssignment assignment : image.partitions().values()) {
            List<Integer> brokers = new ArrayList<>(assignment.partition().brokers());
            if (TopicName.isInternal(assignment.topic())
                    && !image.membership().fixedSize().contains(assignment.topicId())
                    && brokers.size() < ControllerSettings.RECOMMENDED_REPLICATION_FACTOR
                    && !brokers.contains(broker.id())) {
                brokers.add(broker.id());
                records.add(new ReassignmentStarted(assignment.partition().group(), brokers));
            }
        }
        return records;
    }

    private void checkBrokers(MetadataImage image, PartitionImage partition, List<Integer> brokers)
            throws FailureException {
        if (brokers.isEmpty()
                || brokers.size() > ControllerSettings.MAX_REPLICATION_FACTOR
                || new HashSet<>(brokers).size() < brokers.size()) {
            throw failure(
                    ErrorReason.INVALID_REPLICATION_FACTOR,
                    "a partition needs replicas on 1 to " + ControllerSettings.MAX_REPLICATION_FACTOR
                            + " different brokers, not on " + brokers);
        }
        for (int id : brokers) {
            BrokerRegistration broker = image.broker(id);
            if (broker == null || broker.controllerOnly()) {
                throw failure(
                        ErrorReason.UNKNOWN_BROKER,
                        broker == null
                                ? "there is no broker " + id
                                : "broker " + id + " is a controller only and holds no partitions");
            }
            if (!partition.brokers().contains(id) && image.membership().isDecommissioning(id)) {
                throw failure(
                        ErrorReason.INVALID_REQUEST,
                        "broker " + id + " is being decommissioned and takes no replicas; choose another");
            }
            if (!partition.brokers().contains(id) && !live.isAlive(id)) {
                throw failure(
                        ErrorReason.TOO_FEW_BROKERS,
                        "broker " + id + " is not alive and cannot take a replica; start it first");
            }
            if (!partition.brokers().contains(id) && !partition.currentBrokers().contains(id)) {
                CapacityCheck.requireOneMore(image, id, live);
            }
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
        return new CommandDecision(List.of(new ReplicasChanged(report.group(), report.replicas())), result);
    }

    private static boolean isRecorded(PartitionImage partition, ReportReplicas report) {
        return partition.target().isEmpty()
                && partition.leaving().isEmpty()
                && partition.replicas().equals(report.replicas());
    }

    private static FailureException failure(ErrorReason reason, String message) {
        return Failure.of(reason, message).toException();
    }
}
