package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.partition.produce.BatchValidator;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.compression.Recompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.BatchStamp;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordFormat;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.SubscribeResponse;
import dev.balsa.testing.Copy;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Acknowledged records are readable: validation, decoded fetches, timestamps and lookups by time, over gRPC. */
class RecordPathTest {
    private static final long NOW_MS = Batches.TIME_MS;
    private static final int ATTRIBUTES_AT = 21;
    private static final int BASE_TIMESTAMP_AT = 27;
    private static final int MAX_TIMESTAMP_AT = 35;
    private static final int PRODUCER_EPOCH_AT = 51;
    private static final int BASE_SEQUENCE_AT = 53;

    private GrpcFixture rpc;
    private ReplicaFixture world;

    @BeforeEach
    void start() throws IOException {
        start(ClientMemory.withDefaults());
    }

    private void start(ClientMemory memory) throws IOException {
        rpc = new GrpcFixture(new ReplicaFixture(), memory);
        world = rpc.world;
        world.group.leadReady(1);
        world.group.confirmsReads(true);
    }

    @AfterEach
    void stop() {
        rpc.close();
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void storesBatchesUnchangedAndDecodesThem(CompressionType codec) throws Exception {
        ByteBuffer sent = batch(codec, 500, NOW_MS, NOW_MS + 1, NOW_MS + 2);
        append(plain("first"));
        append(encoded(sent));
        assertEquals(RecordBatch.of(sent).payload(), stored(1).payload());
        assertEquals(List.of(0L, 1L, 2L, 3L), offsets(records(0)));
        assertEquals(
                List.of(value(1, 500), value(2, 500)),
                records(2).stream().map(Record::getValue).toList());
    }

    @Test
    void rejectsPayloadOfAnotherCodec() throws IOException {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        builder.append(NOW_MS, null, ByteBuffer.allocate(500), List.of());
        ByteBuffer zlib = builder.build(ProducerStamp.NONE, new PayloadCompressor() {
            @Override
            public CompressionType type() {
                return CompressionType.GZIP;
            }

            @Override
            public void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException {
                try (OutputStream deflating = new DeflaterOutputStream(out)) {
                    deflating.write(bytes, start, lengthBytes);
                }
            }
        });
        assertRejected("INVALID_RECORD", "gzip", encoded(zlib));
    }

    @Test
    void rejectsWhatReadersCannotHold() {
        assertRejected("RECORD_TOO_LARGE", "record 0", encoded(batch(CompressionType.ZSTD, 16 << 20, NOW_MS)));
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        builder.append(
                NOW_MS,
                null,
                null,
                Collections.nCopies(BatchValidator.MAX_HEADERS + 1, new BatchRecord.Header("", null)));
        assertRejected("INVALID_RECORD", "headers", encoded(builder.build(ProducerStamp.NONE)));
    }

    @Test
    void acceptsTheProducerFieldsOfKafkajs() {
        ByteBuffer sent = changed(
                batch(CompressionType.NONE, 5, NOW_MS),
                bytes -> bytes.putShort(PRODUCER_EPOCH_AT, (short) 0).putInt(BASE_SEQUENCE_AT, 0));
        append(encoded(sent));
        append(encoded(sent));
        assertEquals(List.of(0L, 1L), offsets(records(0)));
    }

    @ParameterizedTest
    @CsvSource({"NONE, -1", "GZIP, 100", "LZ4, 9000000000000"})
    void correctsMaxTimestamp(CompressionType codec, long claimedMs) throws Exception {
        append(encoded(changed(batch(codec, 500, 100, 900, 200), bytes -> bytes.putLong(MAX_TIMESTAMP_AT, claimedMs))));
        assertEquals(900, stored(0).maxTimestampMs());
        assertEquals(1, lookUp(500).getOffset());
    }

    @Test
    void acceptsRecordsWithoutTimestampAndClearsForeignAttributes() throws Exception {
        append(encoded(changed(
                batch(CompressionType.NONE, 5, 0),
                bytes -> bytes.putLong(BASE_TIMESTAMP_AT, -1).putShort(ATTRIBUTES_AT, (short) 0x148))));
        assertFalse(stored(0).hasLogAppendTime() || stored(0).hasUnusedAttributes());
        assertEquals(-1, records(0).getFirst().getTimestampMs());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void laterWritesWaitForTheValidationOfACompressedBatch(boolean isValid) {
        ArrayDeque<Runnable> pool = new ArrayDeque<>();
        rpc.validations = pool::add;
        RecordedCall<ProduceStreamRequest, ProduceStreamResponse> call = new RecordedCall<>();
        StreamObserver<ProduceStreamRequest> stream =
                ProduceServiceGrpc.newStub(rpc.channel).produceStream(call);
        ByteBuffer slow = batch(CompressionType.LZ4, 500, isValid ? NOW_MS : 2 * NOW_MS);
        for (PartitionWrite write : List.of(plain("first"), encoded(slow), plain("last"))) {
            stream.onNext(ProduceStreamRequest.newBuilder().addWrites(write).build());
        }
        settle();
        assertEquals(List.of(0L), offsets(records(0)));
        while (!pool.isEmpty()) {
            assertEquals(1, pool.size(), "a session has one task in the pool");
            pool.remove().run();
        }
        settle();
        assertEquals(
                isValid ? List.of("", "", "") : List.of("", "INVALID_TIMESTAMP", "STREAM_PARTITION_FAILED"),
                call.responses().stream()
                        .flatMap(response -> response.getResultsList().stream())
                        .map(result -> result.getResult().getError().getReason())
                        .toList());
        assertEquals(isValid ? "last" : "first", records(0).getLast().getValue().toStringUtf8());
        assertEquals(0, rpc.budget.usedBytes());
    }

    @ParameterizedTest
    @EnumSource(value = CompressionType.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void returnsALargeBatchInParts(CompressionType codec) {
        int count = 50;
        append(encoded(batch(codec, 100_000, new long[count])));
        List<Record> fetched = new ArrayList<>();
        while (fetched.size() < count) {
            FetchedPartition part = fetch(request(fetched.size()));
            assertTrue(part.getData().getRecords().getRecordsCount() > 0, part::toString);
            assertTrue(part.getSerializedSize() <= 1 << 20);
            fetched.addAll(part.getData().getRecords().getRecordsList());
        }
        assertEquals(LongStream.range(0, count).boxed().toList(), offsets(fetched));
        fetched.forEach(record -> assertEquals(value((int) record.getOffset(), 100_000), record.getValue()));

        RecordedCall<SubscribeRequest, SubscribeResponse> call = subscribe();
        assertTrue(call.responses().stream().allMatch(response -> response.getSerializedSize() <= 1 << 20));
        assertTrue(fetched.equals(subscribed(call)), "Subscribe returns the same records");
    }

    @Test
    void returnsAFirstRecordAboveTheLimit() {
        append(encoded(batch(CompressionType.ZSTD, 2 << 20, NOW_MS, NOW_MS)));
        assertEquals(
                List.of(0L),
                offsets(fetch(request(0).setMaxBytes(10)).getData().getRecords().getRecordsList()));
    }

    @Test
    void decodedRecordsAreChargedToTheResponseBudget() throws IOException {
        stop();
        ClientMemory memory = ClientMemory.of(ClientMemory.DEFAULT_BYTES, 500_000, ClientMemory.DEFAULT_BYTES);
        start(memory);
        append(encoded(batch(CompressionType.ZSTD, 100_000, new long[9])));
        int count = records(0).size();
        assertTrue(count >= 1 && count < 5, count + " records");
        assertEquals(9, subscribed(subscribe()).size());
        append(encoded(batch(CompressionType.ZSTD, 450_000, NOW_MS)));
        assertEquals(1, records(9).size(), "one record may take the whole budget");
        append(encoded(batch(CompressionType.ZSTD, 600_000, NOW_MS)));
        assertEquals("THROTTLED", fetch(request(10)).getError().getReason());
        assertEquals(0, memory.responses().usedBytes());
    }

    @ParameterizedTest
    @CsvSource({"NONE, false", "NONE, true", "ZSTD, false", "ZSTD, true"})
    void findsTheRecordForATime(CompressionType codec, boolean isInSegments) {
        append(encoded(batch(codec, 500, 900, 100, 300)));
        append(encoded(batch(codec, 500, 200, 1_000)));
        if (isInSegments) {
            world.group.storeTo(world.group.status().lastIndex());
        }
        assertEquals(0, lookUp(500).getOffset());
        assertEquals(4, lookUp(901).getOffset());
        assertEquals(-1, lookUp(1_001).getOffset());
        assertFalse(lookUp(1_001).hasTimestampMs());

        world.replica.deleteRecords(1, _ -> {}, failure -> {
            throw new AssertionError(failure);
        });
        settle();
        assertEquals(2, lookUp(101).getOffset());
        ListedOffset next = lookUp(500);
        assertEquals(List.of(4L, 1_000L, 1), List.of(next.getOffset(), next.getTimestampMs(), next.getLeaderEpoch()));
    }

    @Test
    void limitsTimestampsInTheFuture() {
        append(encoded(batch(CompressionType.NONE, 5, NOW_MS + 3_600_000)));
        assertRejected(
                "INVALID_TIMESTAMP",
                "message.timestamp.after.max.ms",
                encoded(batch(CompressionType.GZIP, 500, NOW_MS, NOW_MS + 3_600_001)));
    }

    @ParameterizedTest
    @EnumSource(
            value = CompressionType.class,
            names = {"NONE", "LZ4"})
    void logAppendTimeReplacesTimestamps(CompressionType codec) throws Exception {
        world.policy = Copy.of(Batches.POLICY)
                .with(ProducePolicy::timestampType, TimestampType.LOG_APPEND_TIME)
                .with(ProducePolicy::maxTimestampAheadMs, 0L)
                .build();
        PartitionWriteResult result = append(encoded(batch(codec, 500, 5, 2 * NOW_MS)));
        var type = dev.balsa.proto.v1.TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME;
        assertEquals(type, result.getAppended().getTimestampType());
        assertEquals(NOW_MS, result.getAppended().getAppendTimeMs());
        assertTrue(stored(0).hasLogAppendTime());
        assertEquals(
                List.of(NOW_MS, NOW_MS),
                records(0).stream().map(Record::getTimestampMs).toList());
        assertEquals(type, records(0).getFirst().getTimestampType());
        assertEquals(0, lookUp(NOW_MS).getOffset());
        assertEquals(-1, lookUp(NOW_MS + 1).getOffset());
    }

    @Test
    void plainRecordsCanBeIdempotent() {
        ProducerSequence.Builder producer = ProducerSequence.newBuilder().setProducerId(7);
        PartitionWrite first = plain("a").toBuilder().setProducer(producer).build();
        assertFalse(append(first).getAppended().getDuplicate());
        world.clock.advanceMs(5);
        assertTrue(append(first).getAppended().getDuplicate());
        assertRejected(
                "OUT_OF_ORDER_SEQUENCE",
                "",
                first.toBuilder().setProducer(producer.setBaseSequence(2)).build());
        assertEquals(
                1,
                append(first.toBuilder()
                                .setProducer(producer.setBaseSequence(1))
                                .build())
                        .getAppended()
                        .getBaseOffset());
        assertRejected(
                "INVALID_REQUEST",
                "encoded_batch",
                encoded(batch(CompressionType.NONE, 5, NOW_MS)).toBuilder()
                        .setProducer(producer)
                        .build());
        assertRejected(
                "INVALID_REQUEST",
                "epoch",
                first.toBuilder().setProducer(producer.setProducerEpoch(65_536)).build());
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void recompressesFromEveryCodecAndKeepsTheProducer(CompressionType target) throws Exception {
        recompressTo(target);
        int offset = 0;
        for (CompressionType codec : CompressionType.values()) {
            ByteBuffer sent = batch(codec, 150_000, NOW_MS, NOW_MS + 1);
            BatchStamp.producer(sent, new ProducerStamp(7, (short) 0, offset, false));
            append(encoded(sent));
            assertTrue(append(encoded(sent)).getAppended().getDuplicate());
            assertEquals(target, stored(offset).compressionType());
            assertEquals(
                    List.of(value(0, 150_000), value(1, 150_000)),
                    records(offset).stream().map(Record::getValue).toList());
            offset += 2;
        }
        append(plain("plain"));
        assertEquals(target, stored(offset).compressionType());
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void recompressedBatchMustFitTheTopicAndTheBudget() throws IOException {
        stop();
        start(ClientMemory.of(500_000, ClientMemory.DEFAULT_BYTES, ClientMemory.DEFAULT_BYTES));
        recompressTo(CompressionType.NONE);
        assertRejected("RECORD_TOO_LARGE", "compression.type", encoded(batch(CompressionType.ZSTD, 1 << 20, NOW_MS)));
        assertRejected("THROTTLED", "in flight", encoded(batch(CompressionType.ZSTD, 600_000, NOW_MS)));
    }

    private void recompressTo(CompressionType codec) {
        world.policy = Copy.of(Batches.POLICY)
                .with(ProducePolicy::compression, new Recompressor(codec, new CompressionLevels(9, 17, 22)))
                .build();
    }

    @Test
    void limitsTheDecompressedSizeOfARecord() {
        world.policy = Copy.of(Batches.POLICY)
                .with(ProducePolicy::maxDecompressedBytes, 500)
                .build();
        append(encoded(batch(CompressionType.NONE, 500, NOW_MS)));
        append(encoded(batch(CompressionType.GZIP, 490, NOW_MS, NOW_MS)));
        assertRejected(
                "INVALID_RECORD", "max.decompressed.message.bytes", encoded(batch(CompressionType.GZIP, 500, NOW_MS)));
    }

    @Test
    void smallBrokerLimitsTheDecompressedSizeOfABatch() {
        world.policy = Copy.of(Batches.POLICY)
                .with(ProducePolicy::replicaLimit, BatchLimit.ofMemory(1, 1 << 20))
                .build();
        for (CompressionType codec : List.of(CompressionType.ZSTD, CompressionType.SNAPPY)) {
            append(encoded(batch(codec, 500_000, NOW_MS, NOW_MS)));
            assertRejected("RECORD_TOO_LARGE", "decompresses", encoded(batch(codec, 500_000, NOW_MS, NOW_MS, NOW_MS)));
        }
    }

    @Test
    void limitsTimestampsInThePast() {
        world.policy = Copy.of(Batches.POLICY)
                .with(ProducePolicy::maxTimestampBehindMs, 10L)
                .build();
        append(encoded(batch(CompressionType.NONE, 5, NOW_MS - 10)));
        assertRejected(
                "INVALID_TIMESTAMP",
                "message.timestamp.before.max.ms",
                encoded(batch(CompressionType.GZIP, 500, NOW_MS, NOW_MS - 11)));
    }

    @Test
    void findsTheLargestTimestampInOneReadUnlessItIsDeleted() {
        List<Long> found = new ArrayList<>();
        Runnable search = () -> world.replica.offsetOfMaxTimestamp(
                Isolation.READ_UNCOMMITTED,
                match -> found.add(match.map(TimestampMatch::offset).orElse(-1L)),
                failure -> {
                    throw new AssertionError(failure);
                },
                () -> {});
        search.run();
        settle();
        append(encoded(batch(CompressionType.NONE, 5, 100, 900, 300)));
        append(encoded(batch(CompressionType.NONE, 5, 301, 301)));
        search.run();
        settle();
        world.group.storeTo(world.group.status().lastIndex());
        search.run();
        world.group.run();
        world.coldReads.remove().run();
        world.group.run();
        assertEquals(List.of(-1L, 1L, 1L), found);

        world.replica.deleteRecords(2, _ -> {}, failure -> {
            throw new AssertionError(failure);
        });
        settle();
        search.run();
        settle();
        assertEquals(3, found.getLast());
    }

    @Test
    void segmentReadsDoNotPileUpBeforeABusyLoop() {
        append(plain("v".repeat(500_000)));
        world.group.storeTo(world.group.status().lastIndex());
        List<RecordedCall<FetchRequest, FetchResponse>> calls = new ArrayList<>();
        for (int i = 0; i < 24; i++) {
            calls.add(new RecordedCall<>());
            FetchServiceGrpc.newStub(rpc.channel).fetch(request(0).build(), calls.getLast());
        }
        world.group.run();
        assertEquals(24, world.coldReads.size());

        while (!world.coldReads.isEmpty()) {
            world.coldReads.remove().run();
        }
        world.group.run();

        assertEquals(7, world.coldReads.size(), "17 reads reach 8 MiB, and the others are repeated");
        settle();
        calls.forEach(call -> assertEquals(
                1, call.response().getPartitions(0).getData().getRecords().getRecordsCount()));
    }

    private static ByteString value(int index, int sizeBytes) {
        return ByteString.copyFrom(ByteBuffer.allocate(sizeBytes).putInt(0, index));
    }

    private static ByteBuffer batch(CompressionType codec, int valueBytes, long... timestampsMs) {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        for (int i = 0; i < timestampsMs.length; i++) {
            builder.append(timestampsMs[i], null, value(i, valueBytes).asReadOnlyByteBuffer(), List.of());
        }
        if (codec == CompressionType.NONE) {
            return builder.build(ProducerStamp.NONE);
        }
        try {
            return builder.build(
                    ProducerStamp.NONE,
                    Compressors.of(codec, CompressionLevels.DEFAULT).orElseThrow());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static ByteBuffer changed(ByteBuffer batch, Consumer<ByteBuffer> change) {
        ByteBuffer copy = ByteBuffer.allocate(batch.remaining()).put(batch).flip();
        change.accept(copy);
        CRC32C crc = new CRC32C();
        crc.update(copy.duplicate().position(ATTRIBUTES_AT));
        return copy.putInt(ATTRIBUTES_AT - Integer.BYTES, (int) crc.getValue());
    }

    private static PartitionWrite encoded(ByteBuffer batch) {
        return PartitionWrite.newBuilder()
                .setTarget(GrpcFixture.TARGET)
                .setEncodedBatch(ByteString.copyFrom(batch.duplicate()))
                .build();
    }

    private static PartitionWrite plain(String value) {
        return PartitionWrite.newBuilder()
                .setTarget(GrpcFixture.TARGET)
                .setRecords(RecordList.newBuilder()
                        .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(value))))
                .build();
    }

    private void settle() {
        world.group.run();
        world.group.commitAll();
        world.runColdReads();
    }

    private PartitionWriteResult produce(PartitionWrite write) {
        RecordedCall<ProduceRequest, ProduceResponse> call = new RecordedCall<>();
        ProduceServiceGrpc.newStub(rpc.channel)
                .produce(ProduceRequest.newBuilder().addWrites(write).build(), call);
        settle();
        return call.response().getResults(0);
    }

    private PartitionWriteResult append(PartitionWrite write) {
        PartitionWriteResult result = produce(write);
        assertTrue(result.hasAppended(), result::toString);
        return result;
    }

    private void assertRejected(String reason, String mention, PartitionWrite write) {
        long endOffset = world.replica.view().highWatermark();
        PartitionWriteResult result = produce(write);
        assertEquals(reason, result.getError().getReason(), result::toString);
        assertTrue(result.getError().getMessage().contains(mention), result::toString);
        assertEquals(endOffset, world.replica.view().highWatermark());
    }

    private static FetchRequest.Builder request(long offset) {
        return FetchRequest.newBuilder()
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(GrpcFixture.TARGET)
                        .setOffset(offset));
    }

    private FetchedPartition fetch(FetchRequest.Builder request) {
        RecordedCall<FetchRequest, FetchResponse> call = new RecordedCall<>();
        FetchServiceGrpc.newStub(rpc.channel).fetch(request.build(), call);
        settle();
        return call.response().getPartitions(0);
    }

    private List<Record> records(long offset) {
        return fetch(request(offset)).getData().getRecords().getRecordsList();
    }

    private RecordBatch stored(long offset) throws InvalidBatchException {
        FetchedPartition fetched = fetch(request(offset).setFormat(RecordFormat.RECORD_FORMAT_ENCODED));
        RecordBatch batch =
                RecordBatch.of(fetched.getData().getEncodedBatches(0).toByteArray());
        batch.verify();
        return batch;
    }

    private RecordedCall<SubscribeRequest, SubscribeResponse> subscribe() {
        RecordedCall<SubscribeRequest, SubscribeResponse> call = new RecordedCall<>();
        FetchServiceGrpc.newStub(rpc.channel)
                .subscribe(
                        SubscribeRequest.newBuilder()
                                .setTarget(GrpcFixture.TARGET)
                                .setEarliest(true)
                                .setUntilEnd(true)
                                .build(),
                        call);
        settle();
        return call;
    }

    private static List<Record> subscribed(RecordedCall<SubscribeRequest, SubscribeResponse> call) {
        return call.responses().stream()
                .flatMap(response -> response.getData().getRecords().getRecordsList().stream())
                .toList();
    }

    private ListedOffset lookUp(long timestampMs) {
        RecordedCall<ListOffsetsRequest, ListOffsetsResponse> call = new RecordedCall<>();
        FetchServiceGrpc.newStub(rpc.channel)
                .listOffsets(
                        ListOffsetsRequest.newBuilder()
                                .addPartitions(ListOffsetsPartition.newBuilder()
                                        .setTarget(GrpcFixture.TARGET)
                                        .setTimestampMs(timestampMs))
                                .build(),
                        call);
        settle();
        assertTrue(call.response().getOffsets(0).hasOffset(), call.response()::toString);
        return call.response().getOffsets(0);
    }

    private static List<Long> offsets(List<Record> records) {
        return records.stream().map(Record::getOffset).toList();
    }
}
