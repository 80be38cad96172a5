package dev.balsa.system.support;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.consumer.ConsumerRecords;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Copies a topic with a consumer group and transactions, using default options, so that both kinds of coordinator are
 * in use.
 */
public final class TransactionalCopy implements AutoCloseable {

    /** Back-to-back transactions would use all the CPU time of a small machine. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final AtomicBoolean stopping = new AtomicBoolean();
    private final AtomicLong copied = new AtomicLong();
    private final FutureTask<Void> task;

    /** Starts copying the keys of {@code from} to {@code to}. */
    public TransactionalCopy(String bootstrap, String from, String to) {
        task = new FutureTask<>(() -> run(bootstrap, from, to), null);
        Thread.ofPlatform().name("copy").daemon().start(task);
    }

    private void run(String bootstrap, String from, String to) {
        try (BalsaConsumer<String, String> consumer = new BalsaConsumer<>(
                        Map.of(
                                "bootstrap.servers",
                                bootstrap,
                                "group.id",
                                "copy",
                                "auto.offset.reset",
                                "earliest",
                                "enable.auto.commit",
                                "false"),
                        new StringDeserializer(),
                        new StringDeserializer());
                BalsaProducer<String, String> producer = new BalsaProducer<>(
                        Map.of("bootstrap.servers", bootstrap, "transactional.id", "copy"),
                        new StringSerializer(),
                        new StringSerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(from));
            while (!stopping.get()) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
                if (!records.isEmpty()) {
                    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                    producer.beginTransaction();
                    for (ConsumerRecord<String, String> record : records) {
                        var _ = producer.send(new ProducerRecord<>(to, record.key()));
                        offsets.put(
                                new TopicPartition(from, record.partition()),
                                new OffsetAndMetadata(record.offset() + 1));
                    }
                    producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                    producer.commitTransaction();
                    copied.addAndGet(records.count());
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            }
        }
    }

    /** Returns the number of records in committed transactions; throws if any call has failed. */
    public long copied() throws ExecutionException, InterruptedException {
        if (task.isDone()) {
            task.get();
        }
        return copied.get();
    }

    @Override
    public void close() {
        stopping.set(true);
    }
}
