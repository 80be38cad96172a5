package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/** Validates the brokers that a client has chosen for replicas. */
final class ManualPlacement {
    private ManualPlacement() {}

    /** Returns the records that append one partition per assignment to the topic. */
    static List<MetadataRecord> place(
            MetadataImage image, LiveBrokers live, TopicImage topic, List<List<Integer>> assignments)
            throws FailureException {
        List<MetadataRecord> records = new ArrayList<>();
        for (List<Integer> brokers : assignments) {
            int partition = topic.partitions().size() + records.size();
            checkShape(partition, brokers);
            if (brokers.size() != topic.replicationFactor()) {
                throw invalid("partition " + partition + " has " + brokers.size() + " replicas; give it "
                        + topic.replicationFactor() + ", like the other partitions");
            }
            var group = new RaftGroupId(image.nextGroupId() + records.size());
            records.add(MetadataRecords.partitionCreated(
                    topic.id(), new PartitionImage(partition, group, replicas(image, live, brokers))));
        }
        return records;
    }

    static void checkShape(int partition, List<Integer> brokers) throws FailureException {
        if (brokers.isEmpty()
                || brokers.size() > ControllerSettings.MAX_REPLICATION_FACTOR
                || new HashSet<>(brokers).size() < brokers.size()) {
            throw invalid("partition " + partition + " needs replicas on 1 to "
                    + ControllerSettings.MAX_REPLICATION_FACTOR + " different brokers; list each of them once");
        }
    }

    private static List<ReplicaId> replicas(MetadataImage image, LiveBrokers live, List<Integer> brokers)
            throws FailureException {
        List<ReplicaId> replicas = new ArrayList<>();
        int alive = 0;
        for (int id : brokers) {
            BrokerRegistration broker = image.broker(id);
            if (broker == null || broker.controllerOnly() || image.membership().isDecommissioning(id)) {
                throw invalid("broker " + id + (broker == null ? " is not registered" : " takes no replicas")
                        + "; choose among " + MovePlanner.hosts(image));
            }
            replicas.add(broker.replicaId());
            alive += live.isAlive(id) && !image.fenced().contains(broker.replicaId()) ? 1 : 0;
        }
        if (alive <= brokers.size() / 2) {
            throw invalid("no majority of the brokers " + brokers
                    + " is alive to elect a leader; start them or choose others");
        }
        return replicas;
    }

    static FailureException invalid(String message) {
        return new FailureException(ErrorReason.INVALID_REPLICA_ASSIGNMENT, message);
    }
}
