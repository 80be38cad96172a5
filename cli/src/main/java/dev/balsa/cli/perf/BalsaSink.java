package dev.balsa.cli.perf;

import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A {@link RecordSink} backed by a {@link BalsaProducer}. */
public final class BalsaSink implements RecordSink {
    private final BalsaProducer<byte[], byte[]> producer;
    private final String topic;
    private final Acknowledgements acknowledgements;

    public BalsaSink(Map<String, ?> options, String topic, Acknowledgements acknowledgements) {
        this.producer = new BalsaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
        this.topic = topic;
        this.acknowledgements = acknowledgements;
    }

    @Override
    public void send(byte @Nullable [] key, byte[] value, long dueNanos) {
        int sizeBytes = value.length + (key == null ? 0 : key.length);
        var _ = producer.send(
                new ProducerRecord<>(topic, null, null, key, value, List.of()),
                (metadata, failure) -> acknowledgements.onCompletion(dueNanos, sizeBytes, failure));
    }

    /** Returns the producer's metrics. */
    public Map<String, Double> metrics() {
        return producer.metrics();
    }

    @Override
    public void close(Duration timeout) {
        producer.close(timeout);
    }
}
