package dev.balsa.bench.compare;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A transactional sink backed by Kafka's Java producer. */
final class KafkaTransactionalSink implements TransactionalSink {
    private final KafkaProducer<byte[], byte[]> producer;
    private final String topic;

    KafkaTransactionalSink(Map<String, String> options, String topic) {
        this.producer =
                new KafkaProducer<>(new HashMap<>(options), new ByteArraySerializer(), new ByteArraySerializer());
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
