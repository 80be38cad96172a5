package dev.balsa.bench.compare;

import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.util.HashMap;
import java.util.Map;

/** A transactional sink backed by Balsa's Java producer. */
final class BalsaTransactionalSink implements TransactionalSink {
    private final BalsaProducer<byte[], byte[]> producer;
    private final String topic;

    BalsaTransactionalSink(Map<String, String> options, String topic) {
        this.producer =
                new BalsaProducer<>(new HashMap<>(options), new ByteArraySerializer(), new ByteArraySerializer());
        this.topic = topic;
        producer.initTransactions();
    }

    @Override
    public void begin() {
        producer.beginTransaction();
    }

    @Override
    public void send(int partition, byte[] value) {
        var _ = producer.send(new ProducerRecord<>(topic, partition, null, value));
    }

    @Override
    public void commit() {
        producer.commitTransaction();
    }

    @Override
    public void close() {
        producer.close();
    }
}
