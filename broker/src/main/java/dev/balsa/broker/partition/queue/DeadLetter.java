package dev.balsa.broker.partition.queue;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.record.BatchRecord;

/**
 * A record to copy to a dead-letter topic.
 *
 * @param topic the dead-letter topic
 * @param cause never empty
 */
public record DeadLetter(
        String topic, String group, PartitionId source, BatchRecord record, int deliveryCount, String cause) {}
