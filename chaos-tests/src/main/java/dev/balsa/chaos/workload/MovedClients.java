package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** A producer and a consumer that have moved to the copy. No mirror may undo or follow what they do. */
final class MovedClients {
    private record Write(TopicPartition partition, long offset, ByteString key) {}

    private final ModelCluster source;
    private final Coverage coverage;
    private final List<Write> acknowledged = new ArrayList<>();
    private final Set<TopicPartition> committed = new TreeSet<>();
    private int requests;
    private boolean mayBePromoted;

    MovedClients(ModelCluster source, Coverage coverage) {
        this.source = source;
        this.coverage = coverage;
    }

    void onPromotionBegun() {
        mayBePromoted = true;
    }

    /** Tries to write a record. If the topic accepts it, also commits an offset, and returns true. */
    boolean write(CopyClient client) {
        TopicPartition partition = client.process.random().pick(source.partitions());
        requests++;
        Record.Builder record = ModelLog.record(CopyAudit.LOCAL + requests, "");
        Optional<Long> offset = produce(
                client,
                partition,
                PartitionWrite.newBuilder().setRecords(RecordList.newBuilder().addRecords(record)));
        if (offset.isEmpty()) {
            return false;
        }
        require(mayBePromoted, partition + " accepted a client's record before its promotion");
        acknowledged.add(new Write(partition, offset.get(), record.getKey()));
        if (partition.topic().equals(SourceTraffic.INPUT)) {
            commit(client, partition);
        }
        writeAsLateMirror(client, partition, offset.get() + 1);
        return true;
    }

    /** Keeps a valid offset, so that only the time of the commit tells a late import that it is late. */
    private void commit(CopyClient client, TopicPartition partition) {
        FetchedOffset previous = checkedOffsets(client).getOrDefault(partition, FetchedOffset.getDefaultInstance());
        var request = CommitOffsetsRequest.newBuilder().setGroup(SourceTraffic.READERS);
        request.addOffsetsBuilder()
                .setTarget(RawProduce.wire(partition))
                .setOffset(Math.max(previous.getOffset(), source.log(partition).startOffset()))
                .setMetadata(CopyAudit.LOCAL);
        client.attempt(
                        OffsetServiceGrpc.getCommitOffsetsMethod(),
                        request.build(),
                        response -> !response.getOffsets(0).hasError())
                .ifPresent(_ -> committed.add(partition));
    }

    /** A pipelined write of a mirror can expect just the end offset that a client's record has led to. */
    private void writeAsLateMirror(CopyClient client, TopicPartition partition, long endOffset) {
        RecordBatchBuilder gap = new RecordBatchBuilder(128);
        gap.skipTo(1);
        PartitionWrite.Builder write = PartitionWrite.newBuilder()
                .setMirror(true)
                .setTopicId(
                        client.mirrors(List.of(partition.topic())).getFirst().getTopicId())
                .setExpectedEndOffset(endOffset)
                .setEncodedBatch(ByteString.copyFrom(gap.build(ProducerStamp.NONE)));
        require(
                produce(client, partition, write).isEmpty(),
                partition + " accepted a mirror write after a client's record");
    }

    private static Optional<Long> produce(CopyClient client, TopicPartition partition, PartitionWrite.Builder write) {
        var request = ProduceRequest.newBuilder()
                .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                .addWrites(write.setTarget(RawProduce.wire(partition)));
        return client.attempt(
                        ProduceServiceGrpc.getProduceMethod(),
                        request.build(),
                        response -> response.getResults(0).hasAppended())
                .map(response -> response.getResults(0).getAppended().getBaseOffset());
    }

    /** Checks that the copy still has what it has acknowledged. */
    void check(CopyClient client) {
        Map<TopicPartition, CopyClient.Scan> scans = new HashMap<>();
        for (Write write : acknowledged) {
            require(
                    scans.computeIfAbsent(write.partition(), client::scan).records().stream()
                            .anyMatch(record -> record.getOffset() == write.offset()
                                    && record.getKey().equals(write.key())),
                    write.partition() + " has lost the client's record at offset " + write.offset());
        }
        checkedOffsets(client);
    }

    private Map<TopicPartition, FetchedOffset> checkedOffsets(CopyClient client) {
        // Another task may commit while the request is in flight, and the response need not show that commit.
        List<TopicPartition> committedBefore = List.copyOf(committed);
        Map<TopicPartition, FetchedOffset> offsets = client.offsets(SourceTraffic.READERS);
        for (TopicPartition partition : committedBefore) {
            FetchedOffset offset = offsets.get(partition);
            if (offset != null && offset.hasOffset()) {
                require(
                        offset.getMetadata().equals(CopyAudit.LOCAL),
                        "An import has replaced the client's commit on " + partition);
            }
        }
        return offsets;
    }

    private void require(boolean holds, String violation) {
        coverage.count(Invariant.MIRROR_PROMOTION);
        if (!holds) {
            throw Invariant.MIRROR_PROMOTION.violation(violation);
        }
    }
}
