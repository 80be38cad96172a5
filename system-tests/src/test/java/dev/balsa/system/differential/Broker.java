package dev.balsa.system.differential;

import dev.balsa.system.differential.Step.Partition;
import java.util.Map;

/**
 * One running broker and its admin client, whose API differs between the systems. Changes are visible to all clients
 * when a method returns. Thread-safe.
 */
public interface Broker {
    String bootstrap();

    void createTopic(String topic, int partitions, Map<String, String> options) throws Exception;

    void addPartitions(String topic, int total) throws Exception;

    /** Returns the new log start offset. */
    long deleteRecords(Partition partition, long beforeOffset) throws Exception;

    long endOffset(Partition partition) throws Exception;

    void deleteTopic(String topic) throws Exception;
}
