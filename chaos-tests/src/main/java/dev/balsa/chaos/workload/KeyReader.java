package dev.balsa.chaos.workload;

import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.Record;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A client that reads a compacted topic with read_committed. */
abstract class KeyReader extends RawClient {
    private static final int FETCH_BYTES = 16 << 10;

    final CompactionLoad.Topic topic;
    private final FetchConsistency consistency;

    KeyReader(ClientProcess process, CompactionLoad.Topic topic, FetchConsistency consistency) {
        super(process, topic.context());
        this.topic = topic;
        this.consistency = consistency;
    }

    final void fetch(long offset, BiConsumer<FetchedData, List<KeyLedger.Read>> done, Consumer<FailedCall> failed) {
        FetchRequest request = FetchRequest.newBuilder()
                .setConsistency(consistency)
                .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED)
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(RawProduce.wire(topic.partition()))
                        .setOffset(offset)
                        .setMaxBytes(FETCH_BYTES))
                .build();
        call(
                FetchServiceGrpc.getFetchMethod(),
                request,
                response -> {
                    FetchedPartition fetched = response.getPartitions(0);
                    if (fetched.hasError()) {
                        switchBroker();
                        failed.accept(FailedCall.of(fetched.getError()));
                    } else {
                        done.accept(
                                fetched.getData(),
                                reads(fetched.getData().getRecords().getRecordsList()));
                    }
                },
                failed);
    }

    static List<KeyLedger.Read> reads(Collection<Record> records) {
        return records.stream()
                .map(record -> new KeyLedger.Read(
                        record.getKey().toStringUtf8(), PartitionContents.valueOf(record), record.getOffset()))
                .toList();
    }
}
