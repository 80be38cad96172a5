package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSize;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Rejects new partitions and replicas that a node has no room for. It would run out of memory, and again after every
 * restart.
 */
final class CapacityCheck {
    /** Lets an operator shorten a retention, or lock out the client that fills the heap, when the metadata is full. */
    enum Reserve {
        NONE(0),
        OPTIONS(2),
        SECURITY(4);

        /** Other users of the heap can push the budget below the present size, where a percentage does not help. */
        private static final long GUARANTEED_BYTES = 1 << 20;

        /** By how much this kind of change may exceed the budget. */
        private final int percent;

        Reserve(int percent) {
            this.percent = percent;
        }

        private boolean isWithinGuarantee(MetadataImage image) {
            return switch (this) {
                case NONE -> false;
                case OPTIONS -> MetadataSize.ofOptions(image) <= GUARANTEED_BYTES;
                case SECURITY -> MetadataSize.ofSecurity(image) <= GUARANTEED_BYTES;
            };
        }
    }

    private CapacityCheck() {}

    /** @param records the change, not yet applied to {@code image} */
    static void require(MetadataImage image, List<MetadataRecord> records, LiveBrokers live) throws FailureException {
        Map<Integer, Integer> added = new TreeMap<>();
        int partitions = image.partitions().size();
        for (MetadataRecord record : records) {
            if (record.hasPartitionCreated()) {
                partitions++;
                record.getPartitionCreated()
                        .getReplicasList()
                        .forEach(replica -> added.merge(replica.getBrokerId(), 1, Integer::sum));
            }
        }
        for (int id : image.brokers().keySet()) {
            BrokerCapacity capacity = live.capacity(id);
            if (partitions > capacity.maxPartitions()) {
                throw Limit.PARTITIONS
                        .failure(
                                ErrorReason.INVALID_PARTITIONS,
                                "the cluster would have " + partitions + " partitions, but the heap of node " + id
                                        + " holds the metadata of " + capacity.maxPartitions())
                        .toException();
            }
            // A broker has at most one replica per partition, which spares most clusters the count.
            if (added.containsKey(id) && partitions > capacity.maxReplicas()) {
                requireReplicas(ErrorReason.INVALID_PARTITIONS, id, replicasOn(image, id) + added.get(id), capacity);
            }
        }
    }

    /** Rejects a change that enlarges the metadata beyond the heap budget of a node. */
    static CommandDecision requireMetadataRoom(
            MetadataImage image, CommandDecision decision, LiveBrokers live, Reserve reserve) throws FailureException {
        if (decision.records().isEmpty()) {
            return decision;
        }
        MetadataImage changed =
                new ImageBuilder(image).applyAll(decision.records()).image();
        if (reserve.isWithinGuarantee(changed)) {
            return decision;
        }
        long sizeBytes = MetadataSize.of(changed);
        for (int id : image.brokers().keySet()) {
            long maxBytes = (long) live.capacity(id).maxPartitions() * MetadataSize.PARTITION_BYTES;
            if (sizeBytes > maxBytes + maxBytes * reserve.percent / 100 && sizeBytes > MetadataSize.of(image)) {
                throw Limit.METADATA_MEMORY
                        .failure(
                                ErrorReason.INVALID_REQUEST,
                                "the cluster's metadata would take " + sizeBytes + " bytes, but node " + id + " has "
                                        + maxBytes + " for it")
                        .toException();
            }
        }
        return decision;
    }

    /** Checks a reassignment that gives the broker another replica. */
    static void requireOneMore(MetadataImage image, int brokerId, LiveBrokers live) throws FailureException {
        BrokerCapacity capacity = live.capacity(brokerId);
        if (image.partitions().size() > capacity.maxReplicas()) {
            requireReplicas(ErrorReason.INVALID_REQUEST, brokerId, replicasOn(image, brokerId) + 1, capacity);
        }
    }

    /**
     * Checks that every broker has room for an equal share of the replicas, which {@link MovePlanner} aims for.
     *
     * @param image includes the new goal
     */
    static void requireEqualShares(MetadataImage image, LiveBrokers live) throws FailureException {
        Map<UUID, Integer> resizing = image.membership().resizing();
        int replicas = 0;
        for (PartitionAssignment assignment : image.partitions().values()) {
            List<Integer> target = assignment.partition().target();
            int factor = target.isEmpty() ? assignment.partition().replicas().size() : target.size();
            replicas += resizing.getOrDefault(assignment.topicId(), factor);
        }
        List<Integer> hosts = MovePlanner.hosts(image);
        for (int id : hosts) {
            requireReplicas(ErrorReason.INVALID_REQUEST, id, Math.ceilDiv(replicas, hosts.size()), live.capacity(id));
        }
    }

    private static void requireReplicas(ErrorReason reason, int brokerId, int replicas, BrokerCapacity capacity)
            throws FailureException {
        if (replicas > capacity.maxReplicas()) {
            throw Limit.REPLICAS
                    .failure(
                            reason,
                            "broker " + brokerId + " would host " + replicas
                                    + " replicas, but its heap and journal hold "
                                    + capacity.maxReplicas()
                                    + ", at " + HeapUse.REPLICAS.heapFor(BrokerCapacity.HEAP_BYTES_PER_REPLICA / 1024)
                                    + " KiB of -Xmx each")
                    .toException();
        }
    }

    /** Leaves out the replicas that are still moving. */
    static Map<Integer, Integer> replicasByBroker(MetadataImage image) {
        Map<Integer, Integer> counts = new TreeMap<>();
        for (PartitionAssignment assignment : image.partitions().values()) {
            assignment.partition().replicas().forEach(replica -> counts.merge(replica.brokerId(), 1, Integer::sum));
        }
        return counts;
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
}
