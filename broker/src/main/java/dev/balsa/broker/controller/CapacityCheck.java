package dev.balsa.broker.controller;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Rejects new partitions that a node has no room for. It would run out of memory, and again after every restart. */
final class CapacityCheck {
    private CapacityCheck() {}

    /** @param records the change, not yet applied to {@code image} */
    static void require(MetadataImage image, List<MetadataRecord> records, LiveBrokers live) throws FailureException {
        Map<Integer, Integer> added = new TreeMap<>();
        int partitions = image.partitions().size();
        for (MetadataRecord record : records) {
            if (record instanceof MetadataRecord.PartitionCreated created) {
                partitions++;
                created.partition().replicas().forEach(replica -> added.merge(replica.brokerId(), 1, Integer::sum));
            }
        }
        for (int id : image.brokers().keySet()) {
            BrokerCapacity capacity = live.capacity(id);
            if (partitions > capacity.maxPartitions()) {
                throw failure("the cluster would have " + partitions + " partitions, but the heap of node " + id
                        + " holds the metadata of " + capacity.maxPartitions()
                        + "; delete topics, request fewer partitions or raise its heap (-Xmx in BALSA_JAVA_OPTS)");
            }
            // A broker has at most one replica per partition, which spares most clusters the count.
            if (added.containsKey(id) && partitions > capacity.maxReplicas()) {
                requireReplicas(id, replicasOn(image, id) + added.get(id), capacity);
            }
        }
    }

    private static void requireReplicas(int brokerId, int replicas, BrokerCapacity capacity) throws FailureException {
        if (replicas > capacity.maxReplicas()) {
            throw failure("broker " + brokerId + " would host " + replicas + " replicas, but its heap and journal hold "
                    + capacity.maxReplicas() + "; delete topics, request fewer partitions, add brokers, or raise its"
                    + " heap (-Xmx in BALSA_JAVA_OPTS, " + 2 * BrokerCapacity.HEAP_BYTES_PER_REPLICA / 1024
                    + " KiB per replica) and, if it was lowered, journal.files");
        }
    }

    /** Includes the replicas that are moving to the broker. */
    private static int replicasOn(MetadataImage image, int brokerId) {
        int count = 0;
        for (PartitionAssignment assignment : image.partitions().values()) {
            boolean isHosted = assignment.partition().target().contains(brokerId);
            for (ReplicaId replica : assignment.partition().replicas()) {
                isHosted |= replica.brokerId() == brokerId;
            }
            count += isHosted ? 1 : 0;
        }
        return count;
    }

    private static FailureException failure(String message) {
        return Failure.of(ErrorReason.INVALID_PARTITIONS, message).toException();
    }
}
