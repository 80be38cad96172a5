package dev.balsa.kafka.group;

import dev.balsa.kafka.protocol.BoundedReader;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;

/**
 * The subscriptions and assignments of the protocol type {@code consumer}. The coordinator needs their content only for
 * monitoring and offset retention, so, as in Kafka, bytes in another format are no error.
 */
final class ConsumerEncoding {
    private ConsumerEncoding() {}

    static List<String> topics(byte[] subscription) {
        try {
            return new ConsumerProtocolSubscription(withoutVersion(subscription), (short) 0).topics();
        } catch (RuntimeException malformed) {
            return List.of();
        }
    }

    static Map<String, List<Integer>> partitions(byte[] assignment) {
        Map<String, List<Integer>> partitions = new HashMap<>();
        try {
            new ConsumerProtocolAssignment(withoutVersion(assignment), (short) 0)
                    .assignedPartitions()
                    .forEach(topic -> partitions.put(topic.topic(), topic.partitions()));
            return partitions;
        } catch (RuntimeException malformed) {
            return Map.of();
        }
    }

    /** Every version starts with the fields of version 0. */
    private static BoundedReader withoutVersion(byte[] bytes) {
        return new BoundedReader(ByteBuffer.wrap(bytes).position(Math.min(Short.BYTES, bytes.length)));
    }

    static byte[] subscription(List<String> topics) {
        return array(
                ConsumerProtocol.serializeSubscription(new ConsumerPartitionAssignor.Subscription(topics), (short) 0));
    }

    static byte[] assignment(List<TopicPartition> partitions) {
        return array(
                ConsumerProtocol.serializeAssignment(new ConsumerPartitionAssignor.Assignment(partitions), (short) 0));
    }

    private static byte[] array(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
