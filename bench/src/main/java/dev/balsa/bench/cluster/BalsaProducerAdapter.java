package dev.balsa.bench.cluster;

import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Balsa's Java producer. */
final class BalsaProducerAdapter implements Client.Producer {
    private final BalsaProducer<byte[], byte[]> producer;

    BalsaProducerAdapter(Map<String, String> options) {
        producer = new BalsaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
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
