package dev.balsa.bench.leaderkills;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's producer with acks=all and otherwise default settings. Thread-safe. */
final class KafkaSender implements AutoCloseable {
    private final KafkaProducer<byte[], byte[]> producer;

    KafkaSender(String bootstrap) {
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap, "acks", "all"),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    /** See {@link ClusterUnderTest#send}. */
    void send(int partition, byte[] value) throws IOException, InterruptedException {
        try {
            producer.send(new ProducerRecord<>(ClusterUnderTest.TOPIC, partition, null, value))
                    .get();
        } catch (ExecutionException | KafkaException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
