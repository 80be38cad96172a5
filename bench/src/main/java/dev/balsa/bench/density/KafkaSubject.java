package dev.balsa.bench.density;

import dev.balsa.bench.compare.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka in KRaft mode with its own defaults, each process a broker and a controller. */
final class KafkaSubject implements Subject {
    private static final int PORT = 25_392;

    private final Path directory;
    private final KafkaCluster cluster;
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    KafkaSubject(String classPath, Path directory) {
        this.directory = directory;
        this.cluster = new KafkaCluster(directory, classPath, PORT);
    }

    @Override
    public void start() throws IOException {
        cluster.start();
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public List<Long> pids() {
        return cluster.pids();
    }

    @Override
    public void createTopic(String name, int partitions) throws IOException {
        cluster.createTopic(name, partitions, Map.of());
    }

    @Override
    public void send(String topic, int partition, byte[] value, Consumer<@Nullable Exception> done) {
        if (producer == null) {
            producer = new KafkaProducer<>(
                    Map.of("bootstrap.servers", cluster.bootstrap(), "acks", "all"),
                    new ByteArraySerializer(),
                    new ByteArraySerializer());
        }
        var _ = producer.send(
                new ProducerRecord<>(topic, partition, null, value), (_, failure) -> done.accept(failure));
    }

    @Override
    public Reader read(String topic, int partitions) {
        var consumer = new KafkaConsumer<>(
                Map.<String, Object>of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.assign(IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList());
        return new Reader() {
            @Override
            public void poll(Duration timeout, Visitor visitor) {
                consumer.poll(timeout)
                        .forEach(record -> visitor.onRecord(record.partition(), record.offset(), record.value()));
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    @Override
    public void kill(int broker) {
        cluster.kill(broker);
    }

    @Override
    public void close() {
        if (producer != null) {
            producer.close(Duration.ZERO);
        }
        cluster.close();
    }
}
