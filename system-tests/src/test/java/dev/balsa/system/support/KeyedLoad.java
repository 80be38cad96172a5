package dev.balsa.system.support;

import dev.balsa.client.BalsaException;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.producer.RecordMetadata;
import dev.balsa.client.serialization.StringSerializer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An open-loop producer that sends numbered records for a fixed set of keys at a constant rate and records their
 * acknowledged offsets. Values have the form {@code key:number:padding}, so every record is unique.
 */
public final class KeyedLoad implements Acknowledgements, AutoCloseable {
    private static final String PADDING = "x".repeat(200);
    private static final int RECORDS_PER_SECOND = 20_000;

    private final String topic;
    private final int partitions;
    private final int keys;
    private final int recordsPerSecond;
    private final BalsaProducer<String, String> producer;
    private final List<AckedOffsets> acknowledged;
    private final List<AckGaps> gaps;
    private final AtomicLong acknowledgedCount = new AtomicLong();
    private final ConcurrentLinkedQueue<BalsaException> failures = new ConcurrentLinkedQueue<>();
    private final List<AtomicInteger> pending;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicBoolean stopping = new AtomicBoolean();
    private @Nullable Thread thread;

    /** @param keys each key goes to partition {@code key % partitions} */
    public KeyedLoad(String bootstrap, String topic, int partitions, int keys) {
        this(bootstrap, topic, partitions, keys, RECORDS_PER_SECOND);
    }

    /** @param keys each key goes to partition {@code key % partitions} */
    public KeyedLoad(String bootstrap, String topic, int partitions, int keys, int recordsPerSecond) {
        this.topic = topic;
        this.partitions = partitions;
        this.keys = keys;
        this.recordsPerSecond = recordsPerSecond;
        this.pending = IntStream.range(0, partitions)
                .mapToObj(partition -> new AtomicInteger())
                .toList();
        this.gaps = IntStream.range(0, partitions)
                .mapToObj(partition -> new AckGaps())
                .toList();
        this.acknowledged =
                IntStream.range(0, keys).mapToObj(key -> new AckedOffsets()).toList();
        Map<String, String> options = new LinkedHashMap<>();
        options.put("bootstrap.servers", bootstrap);
        options.put("acks", "all");
        this.producer = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer());
    }

    /** Sends until {@link #finish}. */
    public void start() {
        Thread sending = new Thread(this::run, "load");
        sending.start();
        thread = sending;
    }

    private void run() {
        long startNanos = System.nanoTime();
        for (int number = 0; !stopping.get() && failures.isEmpty(); number++) {
            for (int key = 0; key < keys; key++) {
                send(key, number);
            }
            long dueNanos = startNanos + sent.get() * (TimeUnit.SECONDS.toNanos(1) / recordsPerSecond);
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        producer.flush();
    }

    private void send(int key, int number) {
        int partition = partitionOf(key);
        pending.get(partition).incrementAndGet();
        sent.incrementAndGet();
        // The callback receives every outcome.
        var _ = producer.send(
                new ProducerRecord<>(topic, partition, Integer.toString(key), value(key, number)),
                (metadata, failure) -> completed(key, number, metadata, failure));
    }

    private void completed(int key, int number, RecordMetadata metadata, @Nullable Exception failure) {
        if (failure != null) {
            failures.add((BalsaException) failure);
        } else {
            acknowledged.get(key).acknowledged(number, metadata.offset());
            gaps.get(partitionOf(key)).acknowledged(System.nanoTime());
            acknowledgedCount.incrementAndGet();
        }
        pending.get(partitionOf(key)).decrementAndGet();
    }

    /** Returns the number of records in flight to this partition. */
    public int pending(int partition) {
        return pending.get(partition).get();
    }

    /** Returns the partition's intervals without acknowledgements, as pairs of {@link System#nanoTime} values. */
    public List<long[]> gaps(int partition) {
        return gaps.get(partition).all();
    }

    public long acknowledgedCount() {
        return acknowledgedCount.get();
    }

    /** Stops sending and waits for all responses. */
    public void finish() throws InterruptedException {
        stopping.set(true);
        Thread sending = thread;
        if (sending != null) {
            sending.join();
        }
    }

    public long sentCount() {
        return sent.get();
    }

    /** Returns the send failures. */
    public List<BalsaException> failures() {
        return List.copyOf(failures);
    }

    @Override
    public int keys() {
        return keys;
    }

    @Override
    public int partitionOf(int key) {
        return key % partitions;
    }

    @Override
    public long[] acknowledgedOffsets(int key) {
        return acknowledged.get(key).snapshot();
    }

    /** Returns a snapshot of the acknowledgements so far. */
    public Acknowledgements acknowledgedSoFar() {
        List<long[]> offsets =
                IntStream.range(0, keys).mapToObj(this::acknowledgedOffsets).toList();
        return new Acknowledgements() {
            @Override
            public int keys() {
                return keys;
            }

            @Override
            public int partitionOf(int key) {
                return KeyedLoad.this.partitionOf(key);
            }

            @Override
            public long[] acknowledgedOffsets(int key) {
                return offsets.get(key);
            }
        };
    }

    /** Returns the value of the record with this key and number. */
    public static String value(int key, int number) {
        return key + ":" + number + ":" + PADDING;
    }

    @Override
    public void close() {
        stopping.set(true);
        producer.close();
    }
}
