package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.KafkaCluster;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Uses Kafka's clients for both systems. */
@Command(
        name = "compaction",
        description = {
            "The time to compact one partition on one broker, and produce latency meanwhile. Supports kafka.",
            "Writes distinct keys and a quarter as many updates, then sets cleanup.policy=compact. Needs"
                    + " about 4 GB of disk."
        })
public final class Compaction extends ClusterScenario {
    private static final TopicPartition KEYS = new TopicPartition("keys", 0);
    private static final String PROBE_TOPIC = "probe";
    private static final int SEGMENT_BYTES = 64 << 20;
    private static final int VALUE_BYTES = 32;
    private static final int PADDING_BYTES = 512 << 10;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(150);

    /** Gives 40 samples above the 99th percentile. */
    private static final int QUIET_SECONDS = 20;

    /** Every fourth new key is followed by an update of a random earlier one. */
    private static final int KEYS_PER_UPDATE = 4;

    @Option(names = "--keys", paramLabel = "N")
    private int keys = 20_000_000;

    public Compaction() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        // Kafka's default pause of 15 s between the cleaner's checks would count as cleaning time.
        try (Cluster broker = trial.subject().equals(KAFKA)
                ? new KafkaCluster(trial.directory(), 1, List.of("log.cleaner.backoff.ms=100"))
                : new BalsaCluster(trial.directory(), trial.subject(), 1, List.of(BalsaCluster.PREALLOCATED_JOURNAL))) {
            broker.start();
            broker.createTopic(
                    KEYS.topic(),
                    1,
                    Map.of("segment.bytes", Integer.toString(SEGMENT_BYTES), "min.cleanable.dirty.ratio", "0"));
            broker.createTopic(PROBE_TOPIC, 1, Map.of());
            int count = trial.scaled(keys);
            long lastOffset = fill(broker, count);
            Machine.flushPageCache();
            clean(trial, broker, lastOffset);
            requireOneRecordPerKey(broker, count, lastOffset);
        }
    }

    private static void clean(Trial trial, Cluster broker, long lastOffset) throws Exception {
        Client.Producer probe = Client.KAFKA.producer(options(broker, Map.of("linger.ms", "0")));
        try (ProbeLoad load = ProbeLoad.paced(probe, PROBE_TOPIC, 1, ProbeLoad.INTERVAL);
                Admin admin = Admin.create(new HashMap<>(broker.clientOptions(Client.KAFKA)));
                var consumer = consumer(broker, Map.of("max.partition.fetch.bytes", "1"))) {
            Callable<Boolean> isCleaned = () -> {
                consumer.seek(KEYS, lastOffset - 1);
                var records = consumer.poll(Duration.ofSeconds(5)).records(KEYS);
                return !records.isEmpty() && records.getFirst().offset() == lastOffset;
            };
            // The quiet phase polls as well, so that cleaning is the only difference. Its first run is a warm-up.
            Trial.Step idle = () -> {
                long endNanos = System.nanoTime() + trial.seconds(QUIET_SECONDS).toNanos();
                Await.poll(
                        "the end of the quiet phase",
                        Await.TIMEOUT,
                        POLL_INTERVAL,
                        () -> !isCleaned.call() && System.nanoTime() - endNanos >= 0);
            };
            idle.run();
            Histogram quiet = load.latenciesDuring(idle);

            long startNanos = System.nanoTime();
            var compact = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, KEYS.topic()), List.of(compact)))
                    .all()
                    .get();
            Histogram cleaning = load.latenciesDuring(
                    () -> Await.poll("the end of compaction", Duration.ofHours(1), POLL_INTERVAL, isCleaned));
            double seconds = Await.secondsSince(startNanos);
            if (load.failures() > 0) {
                throw new IllegalStateException(load.failures() + " writes failed");
            }
            trial.add("Cleaning, s", seconds);
            trial.add("Records/s", (lastOffset + 1) / seconds);
            trial.add("Quiet", quiet);
            trial.add("While cleaning", cleaning);
            trial.add("Ratio of p99", (double) cleaning.getValueAtPercentile(99) / quiet.getValueAtPercentile(99));
        }
    }

    /** Returns the offset of the last record, which supersedes the one before it. Padding then closes its segment. */
    private static long fill(Cluster broker, int keys) throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        // With a larger buffer, this JVM spends most of its time copying the futures of buffered records.
        var options = options(broker, Map.of("batch.size", "131072", "linger.ms", "50", "buffer.memory", "1048576"));
        try (var producer =
                new KafkaProducer<>(new HashMap<>(options), new ByteArraySerializer(), new ByteArraySerializer())) {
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

    private static void requireOneRecordPerKey(Cluster broker, int keys, long lastOffset) {
        BitSet seen = new BitSet(keys);
        long records = 0;
        try (var consumer = consumer(broker, Map.of("max.poll.records", "50000"))) {
            consumer.seek(KEYS, 0);
            while (consumer.position(KEYS) <= lastOffset) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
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

    private static KafkaConsumer<byte[], byte[]> consumer(Cluster broker, Map<String, String> more) {
        var consumer = new KafkaConsumer<>(
                new HashMap<>(options(broker, more)), new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(List.of(KEYS));
        return consumer;
    }

    private static Map<String, String> options(Cluster broker, Map<String, String> more) {
        Map<String, String> options = new HashMap<>(broker.clientOptions(Client.KAFKA));
        options.putAll(more);
        return options;
    }
}
