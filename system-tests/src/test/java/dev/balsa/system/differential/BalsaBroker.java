package dev.balsa.system.differential;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.system.differential.Step.Partition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A Balsa broker process. */
final class BalsaBroker implements Broker, AutoCloseable {
    private final ProcessCluster cluster;
    private final BalsaAdmin admin;

    BalsaBroker(Path directory) throws IOException {
        cluster = ProcessCluster.in(directory, 1, List.of());
        cluster.up();
        admin = new BalsaAdmin(Map.of("bootstrap.servers", bootstrap()));
    }

    @Override
    public String bootstrap() {
        return cluster.bootstrap();
    }

    @Override
    public void createTopic(String topic, int partitions, Map<String, String> options) {
        admin.createTopic(new NewTopic(topic, partitions, 1, options));
    }

    @Override
    public void addPartitions(String topic, int total) {
        admin.addPartitions(topic, total);
    }

    @Override
    public long deleteRecords(Partition partition, long beforeOffset) {
        return admin.deleteRecords(new TopicPartition(partition.topic(), partition.index()), beforeOffset);
    }

    @Override
    public long endOffset(Partition partition) {
        return admin.listOffset(new TopicPartition(partition.topic(), partition.index()), new OffsetSpec.Latest());
    }

    @Override
    public void deleteTopic(String topic) {
        admin.deleteTopic(topic);
    }

    @Override
    public void close() throws IOException {
        admin.close();
        cluster.close();
    }
}
