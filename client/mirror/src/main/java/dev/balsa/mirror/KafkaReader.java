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
import java.util.Set;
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

    private final ThreadScheduler scheduler;
    private final String clusterId;
    private final Fields fields = new Fields();
    private final KafkaConsumer<ByteBuffer, ByteBuffer> consumer;
    private final Set<TopicPartition> assigned = new HashSet<>();

    KafkaReader(ThreadScheduler scheduler, Map<String, Object> client, String clusterId) {
        this.scheduler = scheduler;
        this.clusterId = clusterId;
        Map<String, Object> options = new HashMap<>(Map.of(
                "fetch.max.bytes",
                4 << 20,
                "fetch.max.wait.ms",
                100,
                "max.poll.records",
                4_000,
                "receive.buffer.bytes",
                -1));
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
        consumer = scheduler.blocking(() -> new KafkaConsumer<>(options, fields, fields));
    }

    @Override
    public void seek(Map<TopicPartition, Long> offsets) {
        remove(offsets.keySet());
        assigned.addAll(offsets.keySet());
        consumer.assign(KafkaCalls.toKafka(assigned));
        offsets.forEach((partition, offset) -> consumer.seek(KafkaCalls.toKafka(partition), offset));
    }

    @Override
    public void remove(Collection<TopicPartition> partitions) {
        if (assigned.removeAll(new HashSet<>(partitions))) {
            consumer.assign(KafkaCalls.toKafka(assigned));
        }
    }

    @Override
    public Lookup<TopicPartition, Chunk> poll(long timeoutMs) {
        return scheduler.blocking(() -> {
            Lookup<TopicPartition, Chunk> chunks = new Lookup<>();
            fields.polledBytes = 0;
            try {
                convert(consumer.poll(Duration.ofMillis(timeoutMs)), chunks.values());
            } catch (RecordDeserializationException _) {
                // The poll was full before its first record was complete, which the next one must not be.
                fields.exemptFields = 2;
            } catch (KafkaException e) {
                affected(e).forEach(partition -> chunks.errors().put(partition, KafkaCalls.translate(e)));
            }
            if (fields.hasSeenAnotherCluster) {
                throw MirrorException.unavailable("the source's address leads to another cluster; correct --source");
            }
            return chunks;
        });
    }

    private Collection<TopicPartition> affected(KafkaException error) {
        // Only the message names the partition of a corrupt batch.
        List<String> words = List.of(String.valueOf(error.getMessage()).split("[.,]?(\\s|$)"));
        List<TopicPartition> named = assigned.stream()
                .filter(partition -> switch (error) {
                    case InvalidOffsetException invalid -> invalid.partitions().contains(KafkaCalls.toKafka(partition));
                    case TopicAuthorizationException denied ->
                        denied.unauthorizedTopics().contains(partition.topic());
                    default -> words.contains(partition.toString());
                })
                .toList();
        return named.isEmpty() ? assigned : named;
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
