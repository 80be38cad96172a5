package dev.balsa.system.differential;

import dev.balsa.bench.cluster.KafkaCluster;
import dev.balsa.bench.runner.Await;
import dev.balsa.system.differential.Step.Partition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** A Kafka broker process. */
final class KafkaBroker implements Broker, AutoCloseable {
    private static final List<String> CONFIGS = List.of(
            "auto.create.topics.enable=false",
            "offsets.topic.num.partitions=1",
            // Kafka rolls and deletes segments by record timestamp, and the sequences use timestamps from 1970.
            "log.retention.ms=-1",
            "log.roll.ms=" + Long.MAX_VALUE / 2);
    private static final List<String> JVM_OPTIONS = List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private final KafkaCluster cluster;
    private final Admin admin;

    KafkaBroker(Path directory) throws IOException {
        cluster = new KafkaCluster(directory, 1, CONFIGS, JVM_OPTIONS);
        cluster.start();
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap(), "retry.backoff.ms", "10"));
    }

    @Override
    public String bootstrap() {
        return cluster.bootstrap();
    }

    @Override
    public void createTopic(String topic, int partitions, Map<String, String> options) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1).configs(options)))
                .all()
                .get();
        awaitLeaders(topic, partitions);
    }

    @Override
    public void addPartitions(String topic, int total) throws Exception {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(total)))
                .all()
                .get();
        awaitLeaders(topic, total);
    }

    /** The controller responds before the broker has applied the change. */
    private void awaitLeaders(String topic, int partitions) throws Exception {
        Await.untilRemote("metadata of " + topic, Duration.ofSeconds(60), () -> partitionCount(topic) == partitions);
        for (int index = 0; index < partitions; index++) {
            endOffset(new Partition(topic, index));
        }
    }

    private int partitionCount(String topic) throws Exception {
        try {
            return admin.describeTopics(List.of(topic))
                    .topicNameValues()
                    .get(topic)
                    .get()
                    .partitions()
                    .size();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                return 0;
            }
            throw e;
        }
    }

    @Override
    public long deleteRecords(Partition partition, long beforeOffset) throws Exception {
        TopicPartition target = new TopicPartition(partition.topic(), partition.index());
        return admin.deleteRecords(Map.of(target, RecordsToDelete.beforeOffset(beforeOffset)))
                .lowWatermarks()
                .get(target)
                .get()
                .lowWatermark();
    }

    @Override
    public long endOffset(Partition partition) throws Exception {
        TopicPartition target = new TopicPartition(partition.topic(), partition.index());
        return admin.listOffsets(Map.of(target, OffsetSpec.latest()))
                .partitionResult(target)
                .get()
                .offset();
    }

    @Override
    public void deleteTopic(String topic) throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        cluster.close();
    }
}
