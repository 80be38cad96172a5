package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.tiering.ReplicaTiering;
import dev.balsa.client.TopicPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * A tiered segment that a partition lists.
 *
 * @param nextOffset exclusive
 * @param isReleased whether the replicas may have deleted its records
 */
record SegmentObject(TopicPartition partition, String logKey, String indexKey, long nextOffset, boolean isReleased) {
    /** Returns the segments of every partition, according to the running replica that has applied the most. */
    static List<SegmentObject> listedBy(List<SimulatedMachine> machines) {
        MetadataImage image = SimulatedMachine.newestImage(machines);
        Map<String, PartitionReplica> newest = new TreeMap<>();
        for (SimulatedMachine machine : machines) {
            for (PartitionReplica replica : machine.partitions()) {
                if (image.topic(replica.topicId()) != null) {
                    newest.merge(
                            replica.partition().toString(),
                            replica,
                            BinaryOperator.maxBy(Comparator.comparingLong(PartitionReplica::appliedIndex)));
                }
            }
        }
        List<SegmentObject> listed = new ArrayList<>();
        for (PartitionReplica replica : newest.values()) {
            ObjectKeys keys = SimulatedMachine.objectKeys(machines);
            RemoteSegments remote = ReplicaTiering.of(replica).segments();
            int number = replica.partition().partition();
            remote.segments()
                    .forEach(segment -> listed.add(new SegmentObject(
                            new TopicPartition(replica.partition().topic(), number),
                            keys.segmentLog(replica.topicId(), number, segment).getKey(),
                            keys.segmentIndex(replica.topicId(), number, segment)
                                    .getKey(),
                            segment.extent().nextOffset(),
                            Math.max(segment.extent().baseOffset(), remote.startOffset())
                                    < remote.localStartOffset())));
        }
        return listed;
    }
}
