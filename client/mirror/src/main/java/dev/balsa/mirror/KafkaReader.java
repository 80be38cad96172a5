package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.mirror.Source.Chunk;
import dev.balsa.mirror.Source.SourceRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.ClusterResourceListener;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.Deserializer;

/** Reads committed records with Kafka's consumer, without a group. */
final class KafkaReader implements Source.Reader {
    private static final int MAX_POLL_BYTES = 4 << 20;
    private static final String FETCH_MAX_BYTES = "fetch.max.bytes";

    private final ThreadScheduler scheduler;
    private final String clusterId;
    private final Fields fields = new Fields();
    private final Map<String, Object> client;
    private final FetchSize fetchSize;

    /** The position of each assigned partition. */
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    private KafkaConsumer<ByteBuffer, ByteBuffer> consumer;
    private int fetchBytes;

    /** The consumer's totals by broker at the last sample, and the time that it has been polled since. */
    private Map<String, FetchSize.Traffic> sampled = Map.of();

    private long polledMs;

    KafkaReader(ThreadScheduler scheduler, Map<String, Object> client, String clusterId, FetchSize fetchSize) {
        this.scheduler = scheduler;
        this.client = client;
        this.clusterId = clusterId;
        this.fetchSize = fetchSize;
        this.fetchBytes = fetchSize.bytes();
        this.consumer = newConsumer();
    }

    private KafkaConsumer<ByteBuffer, ByteBuffer> newConsumer() {
        Map<String, Object> options = new HashMap<>(Map.of(
                FETCH_MAX_BYTES,
                fetchBytes,
                "fetch.max.wait.ms",
                100,
                "max.poll.records",
                4_000,
                "receive.buffer.bytes",
                -1));
        if (fetchBytes < FetchSize.MAX_BYTES) {
            options.put("request.timeout.ms", FetchSize.SLOW_TIMEOUT_MS);
        }
        options.putAll(client);
        options.keySet().removeIf(name -> name.startsWith("group."));
        options.putAll(Map.of(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "none",
                "enable.auto.commit",
                false,
                "allow.auto.create.topics",
                false,
                "group.protocol",
                "classic"));
        return scheduler.blocking(() -> new KafkaConsumer<>(options, fields, fields));
    }

    @Override
    public void seek(Map<TopicPartition, Long> offsets) {
        remove(offsets.keySet());
        positions.putAll(offsets);
        assign(offsets);
    }

    private void assign(Map<TopicPartition, Long> offsets) {
        consumer.assign(KafkaCalls.toKafka(positions.keySet()));
        offsets.forEach((partition, offset) -> consumer.seek(KafkaCalls.toKafka(partition), offset));
    }

    @Override
    public void remove(Collection<TopicPartition> partitions) {
        if (positions.keySet().removeAll(new HashSet<>(partitions))) {
            consumer.assign(KafkaCalls.toKafka(positions.keySet()));
        }
    }

    @Override
    public Lookup<TopicPartition, Chunk> poll(long timeoutMs) {
        if (polledMs >= FetchSize.SAMPLE_MS && !client.containsKey(FETCH_MAX_BYTES)) {
            adjustFetchSize();
        }
        return scheduler.blocking(() -> {
            Lookup<TopicPartition, Chunk> chunks = new Lookup<>();
            long startMs = scheduler.nowMs();
            fields.polledBytes = 0;
            try {
                convert(consumer.poll(Duration.ofMillis(timeoutMs)), chunks.values());
            } catch (RecordDeserializationException _) {
                // The poll was full before its first record was complete, which the next one must not be.
                fields.exemptFields = 2;
            } catch (KafkaException e) {
                affected(e).forEach(partition -> chunks.errors().put(partition, KafkaCalls.translate(e)));
            }
            polledMs += scheduler.nowMs() - startMs;
            chunks.values().forEach((partition, chunk) -> positions.replace(partition, chunk.nextOffset()));
            if (fields.hasSeenAnotherCluster) {
                throw MirrorException.unavailable("the source's address leads to another cluster; correct --source");
            }
            return chunks;
        });
    }

    /** The options of a consumer are fixed, so another size needs another consumer. */
    private void adjustFetchSize() {
        Map<String, FetchSize.Traffic> totals = totals();
        List<FetchSize.Traffic> sample = totals.entrySet().stream()
                .map(each -> each.getValue().since(sampled.getOrDefault(each.getKey(), FetchSize.Traffic.NONE)))
                .toList();
        sampled = totals;
        polledMs = 0;
        if (fetchSize.adjust(fetchBytes, sample)) {
            fetchBytes = fetchSize.bytes();
            sampled = Map.of();
            close();
            consumer = KafkaSource.create(this::newConsumer);
            assign(positions);
        }
    }

    /** The consumer counts the bytes of a response as they arrive, and the response once it is complete. */
    private Map<String, FetchSize.Traffic> totals() {
        Map<String, Long> responses = new HashMap<>();
        Map<String, Long> bytes = new HashMap<>();
        consumer.metrics().forEach((name, metric) -> {
            Map<String, Long> totals = switch (name.name()) {
                case "response-total" -> responses;
                case "incoming-byte-total" -> bytes;
                default -> null;
            };
            if (totals != null && name.tags().containsKey("node-id")) {
                totals.put(name.tags().get("node-id"), ((Number) metric.metricValue()).longValue());
            }
        });
        Map<String, FetchSize.Traffic> totals = new HashMap<>();
        bytes.forEach(
                (node, total) -> totals.put(node, new FetchSize.Traffic(responses.getOrDefault(node, 0L), total)));
        return totals;
    }

    private Collection<TopicPartition> affected(KafkaException error) {
        // Only the message names the partition of a corrupt batch.
        List<String> words = List.of(String.valueOf(error.getMessage()).split("[.,]?(\\s|$)"));
        List<TopicPartition> named = positions.keySet().stream()
                .filter(partition -> switch (error) {
                    case InvalidOffsetException invalid -> invalid.partitions().contains(KafkaCalls.toKafka(partition));
                    case TopicAuthorizationException denied ->
                        denied.unauthorizedTopics().contains(partition.topic());
                    default -> words.contains(partition.toString());
                })
                .toList();
        return named.isEmpty() ? positions.keySet() : named;
    }

    private static void convert(ConsumerRecords<ByteBuffer, ByteBuffer> polled, Map<TopicPartition, Chunk> chunks) {
        polled.nextOffsets().forEach((partition, next) -> {
            var records = polled.records(partition);
            List<SourceRecord> converted = new ArrayList<>(records.size());
            records.forEach(record -> converted.add(convert(record)));
            int epoch = Math.max(
                    next.leaderEpoch().orElse(-1),
                    records.isEmpty() ? -1 : records.getLast().leaderEpoch().orElse(-1));
            chunks.put(KafkaCalls.fromKafka(partition), new Chunk(converted, next.offset(), epoch));
        });
    }

    private static SourceRecord convert(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
        Header[] all = record.headers().toArray();
        List<BatchRecord.Header> headers = all.length == 0 ? List.of() : new ArrayList<>(all.length);
        for (Header header : all) {
            headers.add(new BatchRecord.Header(
                    header.key(), header.value() == null ? null : ByteBuffer.wrap(header.value())));
        }
        return new SourceRecord(
                new BatchRecord(record.offset(), record.timestamp(), record.key(), record.value(), headers),
                record.timestampType() == TimestampType.LOG_APPEND_TIME);
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(Duration.ZERO));
    }

    /**
     * Passes keys and values on without a copy. The consumer bounds only compressed bytes, so this ends a poll that has
     * decompressed enough by throwing: the consumer then returns what it has, and offers the same record again.
     */
    private final class Fields implements Deserializer<ByteBuffer>, ClusterResourceListener {
        private long polledBytes;
        private int exemptFields;
        private boolean hasSeenAnotherCluster;

        @Override
        public ByteBuffer deserialize(String topic, byte[] data) {
            return ByteBuffer.wrap(data);
        }

        @Override
        public ByteBuffer deserialize(String topic, Headers headers, ByteBuffer data) {
            if (exemptFields > 0) {
                exemptFields--;
            } else if (polledBytes >= MAX_POLL_BYTES) {
                throw MirrorException.unavailable("the poll is full");
            }
            polledBytes += data.remaining();
            for (Header header : headers.toArray()) {
                polledBytes += header.value() == null ? 0 : header.value().length;
            }
            return data;
        }

        @Override
        public void onUpdate(ClusterResource cluster) {
            hasSeenAnotherCluster |=
                    cluster.clusterId() != null && !cluster.clusterId().equals(clusterId);
        }
    }
}
