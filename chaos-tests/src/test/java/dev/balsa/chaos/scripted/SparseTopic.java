package dev.balsa.chaos.scripted;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Writes a mirror topic of one partition as a mirror does, and remembers what a consumer must get. */
final class SparseTopic {
    /** The timestamp of each record, by offset. */
    final NavigableMap<Long, Long> records = new TreeMap<>();

    private final ScriptedCluster cluster;
    private final String name;
    private final String id;
    private RecordBatchBuilder batch = new RecordBatchBuilder(0);
    private long endOffset;

    /** Creates the topic with a replica on every running broker. */
    SparseTopic(ScriptedCluster cluster, String name) {
        this.cluster = cluster;
        this.name = name;
        String request = "topic: '%s' source {cluster_id: 'c' topic_id: 't'} partitions: 1 replication_factor: %d";
        this.id = TextCalls.of(cluster)
                .call(
                        MirrorServiceGrpc.getPutMirrorMethod(),
                        request.formatted(name, cluster.running().size()))
                .getMirror()
                .getTopicId();
    }

    long endOffset() {
        return endOffset;
    }

    /** Adds a record to the next batch, after this many offsets without one. Returns its offset. */
    long add(int skipped, long timestampMs, String key, String value) {
        batch.skipTo(batch.offsetCount() + skipped);
        long offset = endOffset + batch.offsetCount();
        records.put(offset, timestampMs);
        batch.append(
                timestampMs,
                key == null ? null : UTF_8.encode(key),
                value == null ? null : UTF_8.encode(value),
                List.of());
        return offset;
    }

    void useLogAppendTime(long timestampMs) {
        batch.useLogAppendTime(timestampMs);
        records.tailMap(endOffset).replaceAll((_, _) -> timestampMs);
    }

    void compress() throws IOException {
        batch.compress(
                Compressors.of(CompressionType.GZIP, CompressionLevels.DEFAULT).orElseThrow());
    }

    /** Writes the added records as one batch. */
    void write() {
        String request =
                "writes {target {topic: '%s'} topic_id: '%s' mirror: true expected_end_offset: %d encoded_batch: '%s'}"
                        .formatted(
                                name,
                                id,
                                endOffset,
                                TextFormat.escapeBytes(ByteString.copyFrom(batch.build(ProducerStamp.NONE))));
        endOffset += batch.offsetCount();
        batch = new RecordBatchBuilder(0);
        cluster.eventually(() -> {
            TextCalls calls = TextCalls.of(cluster);
            Set<String> errors = calls.errors(ProduceServiceGrpc.getProduceMethod(), request);
            assertTrue(errors.isEmpty() || cluster.via(calls.via()).endOffset(name, 0) == endOffset, errors::toString);
        });
    }

    /** Writes empty batches of the largest size. */
    void writeGap(int batches) {
        for (int i = 0; i < batches; i++) {
            batch.skipTo(RecordBatch.MAX_OFFSETS);
            write();
        }
    }

    void promote() {
        var _ = TextCalls.of(cluster)
                .call(
                        MirrorServiceGrpc.getPromoteMirrorsMethod(),
                        "topics {topic: '%s' topic_id: '%s' end_offsets: %d}".formatted(name, id, endOffset));
    }
}
