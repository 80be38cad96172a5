package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.workload.KafkaProgress.Activity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Reads all partitions from the beginning with kafka-clients, without a group. */
final class KafkaReader implements Client {
    private final int process;
    private final KafkaClients clients;
    private final boolean readCommitted;
    private final KafkaConsumer<byte[], byte[]> consumer;

    KafkaReader(int process, KafkaClients clients, boolean readCommitted) {
        this.process = process;
        this.clients = clients;
        this.readCommitted = readCommitted;
        this.consumer = clients.consumer(
                process,
                readCommitted
                        ? Map.of("isolation.level", "read_committed", "client.rack", SessionReader.rackOf(1))
                        : Map.of("isolation.level", "read_uncommitted"));
        List<TopicPartition> partitions = clients.context().partitions().stream()
                .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
                .toList();
        clients.context().recordAssignment(process);
        consumer.assign(partitions);
    }

    @Override
    public void act() {
        Activity activity = readCommitted ? Activity.COMMITTED_READ : Activity.UNCOMMITTED_READ;
        clients.poll(process, consumer, new Request.Poll(null, readCommitted, Request.NO_TRANSACTION))
                .forEach(batch -> clients.progress().onSuccess(activity, batch.partition()));
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
}
