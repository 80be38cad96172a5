package dev.balsa.cli.partition;

import dev.balsa.client.TopicPartition;
import picocli.CommandLine.Parameters;

/** The topic and partition arguments of a command. */
final class PartitionName {
    @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Parameters(index = "1", paramLabel = "PARTITION", description = "Partition number, starting at 0.")
    private int partition;

    TopicPartition get() {
        return new TopicPartition(topic, partition);
    }
}
