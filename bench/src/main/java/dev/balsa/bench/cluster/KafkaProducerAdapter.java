package dev.balsa.bench.cluster;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's Java producer. */
final class KafkaProducerAdapter implements Client.Producer {
    private final KafkaProducer<byte[], byte[]> producer;

    KafkaProducerAdapter(Map<String, String> options) {
        producer = new KafkaProducer<>(new HashMap<>(options), new ByteArraySerializer(), new ByteArraySerializer());
        if (options.containsKey("transactional.id")) {
            producer.initTransactions();
        }
    }

    @Override
    public void send(
            String topic,
            @Nullable Integer partition,
            byte @Nullable [] key,
            byte[] value,
            Consumer<@Nullable Exception> done) {
        var _ = producer.send(new ProducerRecord<>(topic, partition, key, value), (_, failure) -> done.accept(failure));
    }

    @Override
    public void beginTransaction() {
        producer.beginTransaction();
    }

    @Override
    public void commitTransaction() {
        producer.commitTransaction();
    }

    @Override
    public void close(Duration timeout) {
        producer.close(timeout);
    }
}
