package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.workload.KafkaProgress.Activity;
import dev.balsa.client.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;

/** Sends records to partitions round-robin with kafka-clients, a few at a time. */
final class KafkaSender implements Client {
    private final int process;
    private final KafkaClients clients;
    private final List<TopicPartition> partitions;
    private final AckLevel acks;
    private final KafkaProducer<byte[], byte[]> producer;
    private int iteration;
    private boolean hasFailed;

    KafkaSender(int process, KafkaClients clients, List<TopicPartition> partitions, AckLevel acks, String compression) {
        this.process = process;
        this.clients = clients;
        this.partitions = partitions;
        this.acks = acks;
        this.producer = clients.producer(process, Map.of("acks", acks.text(), "compression.type", compression));
    }

    @Override
    public void act() {
        TopicPartition partition = partitions.get(iteration++ % partitions.size());
        List<KafkaClients.Sending> sends = new ArrayList<>();
        for (int i = 0; i < (acks == AckLevel.ALL ? 1 + iteration % 3 : 1); i++) {
            sends.add(clients.send(process, producer, partition, acks, Request.NO_TRANSACTION));
        }
        sends.forEach(sending -> hasFailed |= !sending.await());
        if (!hasFailed) {
            clients.progress()
                    .onSuccess(
                            acks == AckLevel.ALL ? Activity.IDEMPOTENT_SEND : Activity.LEADER_SEND,
                            partition.toString());
        }
    }

    /** After a failure the producer starts a new epoch, whose records are not ordered with the earlier ones. */
    @Override
    public boolean needsReplacement() {
        return hasFailed;
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
