package dev.balsa.bench.compaction;

import dev.balsa.bench.Await;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Fills one partition through the Kafka protocol, turns compaction on, and measures until the last record is cleaned.
 */
final class CompactionRun {
    private static final TopicPartition KEYS = new TopicPartition("keys", 0);
    private static final String PROBE_TOPIC = "probe";
    private static final int SEGMENT_BYTES = 64 << 20;
    private static final int VALUE_BYTES = 32;
    private static final int PADDING_BYTES = 512 << 10;

    /** Every fourth new key is followed by an update of a random earlier one. */
    private static final int KEYS_PER_UPDATE = 4;

    private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final Duration QUIET = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** The histograms hold produce latencies in nanoseconds. */
    record Result(long records, double seconds, Histogram quiet, Histogram cleaning) {}

    private final String bootstrap;
    private final int keys;

    CompactionRun(String bootstrap, int keys) {
        this.bootstrap = bootstrap;
        this.keys = keys;
    }

    Result run() throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
                var probe = producer(Map.of("linger.ms", 0));
                var consumer = new KafkaConsumer<>(
                        Map.of("bootstrap.servers", bootstrap, "max.partition.fetch.bytes", 1),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer())) {
            Map<String, String> options =
                    Map.of("segment.bytes", Integer.toString(SEGMENT_BYTES), "min.cleanable.dirty.ratio", "0");
            admin.createTopics(List.of(
                            new NewTopic(KEYS.topic(), 1, (short) 1).configs(options),
                            new NewTopic(PROBE_TOPIC, 1, (short) 1)))
                    .all()
                    .get();
            long lastOffset = fill();
            // Otherwise the writeback of the records would disturb both measurements.
            new ProcessBuilder("sync").start().waitFor();
            consumer.assign(List.of(KEYS));
            BooleanSupplier isCleaned = () -> {
                Await.pause(Duration.ofMillis(100));
                return firstOffsetFrom(consumer, lastOffset - 1) == lastOffset;
            };
            // The quiet phase polls as well, so that cleaning is the only difference. Its first run is a warm-up.
            Runnable idle = () -> {
                long endNanos = System.nanoTime() + QUIET.toNanos();
                Await.untilRemote(
                        "the end of the quiet phase",
                        TIMEOUT,
                        () -> !isCleaned.getAsBoolean() && System.nanoTime() - endNanos >= 0);
            };
            latencies(probe, idle);
            Histogram quiet = latencies(probe, idle);

            long startNanos = System.nanoTime();
            var compact = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, KEYS.topic()), List.of(compact)))
                    .all()
                    .get();
            Histogram cleaning = latencies(
                    probe, () -> Await.untilRemote("the end of compaction", TIMEOUT, isCleaned::getAsBoolean));
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            requireOneRecordPerKey(lastOffset);
            return new Result(lastOffset + 1, seconds, quiet, cleaning);
        }
    }

    /** Returns the offset of the last record, which supersedes the one before it. Padding then closes its segment. */
    private long fill() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        // With a larger buffer, this JVM spends most of its time copying the futures of buffered records.
        try (var producer = producer(Map.of("batch.size", 128 << 10, "linger.ms", 50, "buffer.memory", 1 << 20))) {
            for (int key = 0; key < keys; key++) {
                var _ = producer.send(record(key, VALUE_BYTES));
                if (key % KEYS_PER_UPDATE == 0) {
                    var _ = producer.send(record(random.nextInt(key + 1), VALUE_BYTES));
                }
            }
            var _ = producer.send(record(0, VALUE_BYTES));
            long lastOffset = producer.send(record(0, VALUE_BYTES)).get().offset();
            for (int i = 0; i <= SEGMENT_BYTES / PADDING_BYTES; i++) {
                var _ = producer.send(record(-1, PADDING_BYTES));
            }
            return lastOffset;
        }
    }

    private static ProducerRecord<byte[], byte[]> record(long key, int valueBytes) {
        byte[] bytes =
                ByteBuffer.allocate(2 * Long.BYTES).putLong(key).putLong(~key).array();
        return new ProducerRecord<>(KEYS.topic(), 0, bytes, new byte[valueBytes]);
    }

    private static long firstOffsetFrom(KafkaConsumer<byte[], byte[]> consumer, long offset) {
        consumer.seek(KEYS, offset);
        List<ConsumerRecord<byte[], byte[]>> records =
                consumer.poll(Duration.ofSeconds(5)).records(KEYS);
        return records.isEmpty() ? -1 : records.getFirst().offset();
    }

    private void requireOneRecordPerKey(long lastOffset) {
        BitSet seen = new BitSet(keys);
        long records = 0;
        try (var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "max.poll.records", 50_000),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(List.of(KEYS));
            consumer.seek(KEYS, 0);
            while (consumer.position(KEYS) <= lastOffset) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                    if (record.offset() <= lastOffset) {
                        seen.set((int) ByteBuffer.wrap(record.key()).getLong());
                        records++;
                    }
                }
            }
        }
        if (records != keys || seen.cardinality() != keys) {
            throw new IllegalStateException(
                    records + " records of " + seen.cardinality() + " keys are left, not " + keys);
        }
    }

    /**
     * Sends a small record at a fixed rate while the task runs. Latency counts from the time at which a record was due.
     */
    private static Histogram latencies(KafkaProducer<byte[], byte[]> probe, Runnable task) {
        Histogram latencies = new Histogram(3);
        AtomicReference<Exception> failure = new AtomicReference<>();
        CompletableFuture<Void> done =
                CompletableFuture.runAsync(task, work -> Thread.ofPlatform().start(work));
        for (long dueNanos = System.nanoTime(); !done.isDone(); dueNanos += PROBE_INTERVAL_NANOS) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
            long startNanos = Math.min(dueNanos, System.nanoTime());
            var _ = probe.send(new ProducerRecord<>(PROBE_TOPIC, new byte[100]), (_, error) -> {
                latencies.recordValue(System.nanoTime() - startNanos);
                if (error != null) {
                    failure.set(error);
                }
            });
        }
        probe.flush();
        done.join();
        if (failure.get() != null) {
            throw new IllegalStateException("a write failed", failure.get());
        }
        return latencies;
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
    }
}
