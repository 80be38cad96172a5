package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordFormat;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.testing.Copy;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Unary fetch and offset lookups: record formats, long polling, limits, forwarding and errors. */
class FetchServiceTest {
    private static final int MAX_WAITERS = 1_000;

    private final GrpcFixture rpc = newFixture();
    private final ReplicaFixture world = rpc.world;

    @BeforeEach
    void lead() {
        world.group.leadReady(1);
    }

    @AfterEach
    void close() {
        rpc.close();
    }

    @Test
    void recordsAreDecodedFromTheOffsetOn() {
        append(Batches.plain("a", "b", "c"), Batches.plain("d"));
        FetchedData data = data(fetch(request(1)));
        assertEquals(List.of("1 b", "2 c", "3 d"), values(data));
        assertEquals(4, data.getHighWatermark());
        assertEquals(1, data.getLeaderEpoch());
    }

    @Test
    void responsesAreTruncatedToAvailableMemory() throws IOException {
        int batchBytes = Batches.plain("a").sizeBytes();
        try (GrpcFixture small = new GrpcFixture(new ReplicaFixture(), ClientMemory.of(1 << 20, batchBytes, 1 << 20))) {
            small.world.group.leadReady(1);
            RecordedCall<FetchRequest, FetchResponse> two = new RecordedCall<>();
            append(small.world, Batches.plain("a"));
            append(small.world, Batches.plain("b"));
            small.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
            Recorder second = new Recorder();
            small.other(2, second);
            FetchServiceGrpc.newStub(small.channel)
                    .fetch(request(1).addPartitions(logs()).build(), two);
            small.world.group.run();
            second.respond(Batches.bytes(ProducerStamp.NONE, "c"));
            List<FetchedPartition> fetched = two.responses().getFirst().getPartitionsList();
            assertEquals(List.of("1 b"), values(fetched.get(0).getData()));
            assertEquals("THROTTLED", fetched.get(1).getError().getReason());
            append(small.world, Batches.plain("b".repeat(100)));
            RecordedCall<FetchRequest, FetchResponse> none = new RecordedCall<>();
            FetchServiceGrpc.newStub(small.channel).fetch(request(2).build(), none);
            small.world.group.run();
            assertEquals(
                    "THROTTLED",
                    none.responses().getFirst().getPartitions(0).getError().getReason());
        }
    }

    @Test
    void encodedBatchesComeAsTheyAreStored() {
        append(Batches.plain("a", "b"));
        FetchedData data = data(fetch(request(1).setFormat(RecordFormat.RECORD_FORMAT_ENCODED)));
        assertEquals(1, data.getEncodedBatchesCount());
        assertEquals(
                Batches.plain("a", "b").sizeBytes(), data.getEncodedBatches(0).size());
    }

    @Test
    void keysHeadersAndTombstonesKeepTheirPresence() {
        RecordBatchBuilder builder = new RecordBatchBuilder(100);
        builder.append(5, ByteBuffer.allocate(0), null, List.of(new BatchRecord.Header("h", null)));
        append(Batches.checked(builder.build(ProducerStamp.NONE)));
        Record record = data(fetch(request(0))).getRecords().getRecords(0);
        assertTrue(record.getHasKey()
                && record.getNullValue()
                && record.getHeaders(0).getNullValue());
        assertEquals(5, record.getTimestampMs());
    }

    /** Tiny records take several times their stored size as messages. */
    @Test
    void decodedResponseStaysWithinMaxBytes() {
        String[] tiny = new String[20_000];
        java.util.Arrays.fill(tiny, "");
        append(Batches.plain(tiny));
        FetchResponse response = fetch(request(0).setMaxBytes(50_000)).response();
        assertTrue(response.getSerializedSize() < 51_000, "response of " + response.getSerializedSize());
        int count = response.getPartitions(0).getData().getRecords().getRecordsCount();
        assertTrue(count > 1_000);
        assertEquals(
                count,
                data(fetch(request(count).setMaxBytes(50_000)))
                        .getRecords()
                        .getRecords(0)
                        .getOffset());
    }

    @Test
    void oneRecordIsAlwaysReturned() {
        append(Batches.plain("x".repeat(10_000)));
        assertEquals(1, data(fetch(request(0).setMaxBytes(10))).getRecords().getRecordsCount());
    }

    @Test
    void uncommittedRecordsAreNotReturned() {
        append(Batches.plain("a"));
        world.produce(Batches.plain("b"), Acks.NONE);
        world.group.durableAll();
        assertEquals(List.of("0 a"), values(data(fetch(request(0)))));
    }

    @Test
    void longPollEndsWithTheNextCommit() {
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request(0).setMaxWaitMs(10_000));
        world.produce(Batches.plain("a"), Acks.NONE);
        assertFalse(call.isClosed());
        world.group.commitAll();
        assertEquals(List.of("0 a"), values(data(call)));
    }

    @Test
    void longPollTimesOutEmpty() {
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request(0).setMaxWaitMs(500));
        world.clock.advanceMs(499);
        world.group.tick(world.clock);
        assertFalse(call.isClosed());
        world.clock.advanceMs(1);
        world.group.tick(world.clock);
        assertEquals(List.of(), values(data(call)));
    }

    @Test
    void longPollWaitsForMinBytes() {
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request(0)
                .setMaxWaitMs(10_000)
                .setMinBytes(3 * Batches.plain("a").sizeBytes() - 20));
        append(Batches.plain("a"));
        append(Batches.plain("b"));
        assertFalse(call.isClosed());
        append(Batches.plain("c"));
        assertEquals(List.of("0 a", "1 b", "2 c"), values(data(call)));
    }

    @Test
    void readsAreShortWhileMemoryIsScarce() throws IOException {
        ClientMemory memory = ClientMemory.of(1 << 20, 12 << 20, 1 << 20);
        try (GrpcFixture small = new GrpcFixture(new ReplicaFixture(), memory)) {
            small.world.group.leadReady(1);
            for (int i = 0; i < 3; i++) {
                append(small.world, Batches.plain("a".repeat(600_000)));
            }
            FetchRequest.Builder request =
                    request(0).setFormat(RecordFormat.RECORD_FORMAT_ENCODED).setMaxBytes(4 << 20);
            request.getPartitionsBuilder(0).setMaxBytes(4 << 20);
            for (int expectedBatches : new int[] {3, 1}) {
                RecordedCall<FetchRequest, FetchResponse> call = new RecordedCall<>();
                FetchServiceGrpc.newStub(small.channel).fetch(request.build(), call);
                small.world.group.run();
                assertEquals(expectedBatches, data(call).getEncodedBatchesCount());
                assertTrue(memory.responses().tryAcquire(new ByteBudget.Share(), 5 << 20));
            }
        }
    }

    @Test
    void waitingFetchHoldsNoMemory() throws IOException {
        int batchBytes = Batches.plain("a").sizeBytes();
        try (GrpcFixture small = new GrpcFixture(new ReplicaFixture(), ClientMemory.of(1 << 20, batchBytes, 1 << 20))) {
            small.world.group.leadReady(1);
            append(small.world, Batches.plain("a"));
            RecordedCall<FetchRequest, FetchResponse> waits = new RecordedCall<>();
            FetchServiceGrpc.newStub(small.channel)
                    .fetch(request(0).setMaxWaitMs(10_000).setMinBytes(1 << 20).build(), waits);
            small.world.group.run();
            assertFalse(waits.isClosed());
            RecordedCall<FetchRequest, FetchResponse> other = new RecordedCall<>();
            FetchServiceGrpc.newStub(small.channel).fetch(request(0).build(), other);
            small.world.group.run();
            assertEquals(List.of("0 a"), values(data(other)));
        }
    }

    @Test
    void cancelledFetchFreesItsWaiter() {
        List<RecordedCall<FetchRequest, FetchResponse>> all = new ArrayList<>();
        for (int i = 0; i < MAX_WAITERS; i++) {
            all.add(fetch(request(0).setMaxWaitMs(30_000)));
        }
        RecordedCall<FetchRequest, FetchResponse> tooMany = fetch(request(0).setMaxWaitMs(30_000));
        assertTrue(tooMany.isClosed());
        all.getFirst().cancel();
        world.group.tick(world.clock);
        assertFalse(fetch(request(0).setMaxWaitMs(30_000)).isClosed());
    }

    @Test
    void longPollEndsWhenLeadershipIsLost() {
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request(0).setMaxWaitMs(10_000));
        world.group.follow(2, 3);
        PartitionError error = error(call);
        assertEquals("NOT_LEADER", error.getReason());
        assertEquals("broker3:9092", error.getLeader().getEndpoint());
    }

    @Test
    void offsetOutOfRangeNamesTheRange() {
        append(Batches.plain("a"));
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request(5));
        world.group.tick(world.clock);
        world.group.acknowledgeHeartbeat();
        world.group.tick(world.clock);
        PartitionError error = error(call);
        assertEquals("OFFSET_OUT_OF_RANGE", error.getReason());
        assertEquals(Status.Code.OUT_OF_RANGE.value(), error.getCode());
        assertEquals("1", error.getMetadataOrThrow("high_watermark"));
        assertEquals("0", error.getMetadataOrThrow("log_start_offset"));
    }

    @Test
    void deposedLeaderWithALeaseDoesNotResetAConsumerOfItsSuccessor() {
        append(Batches.plain("a"));
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request(5));
        assertEquals(List.of("0 a"), values(data(fetch(request(0)))));
        world.group.follow(2, 3);
        assertEquals("NOT_LEADER", error(call).getReason());
    }

    @Test
    void linearizableFetchWaitsForAMajority() {
        append(Batches.plain("a"));
        RecordedCall<FetchRequest, FetchResponse> call =
                fetch(request(0).setConsistency(FetchConsistency.FETCH_CONSISTENCY_LINEARIZABLE));
        world.group.acknowledgeHeartbeat();
        world.group.tick(world.clock);
        assertFalse(call.isClosed());
        world.group.acknowledgeHeartbeat();
        world.group.tick(world.clock);
        assertEquals(List.of("0 a"), values(data(call)));
    }

    @Test
    void linearizableFetchFailsWithoutAQuorum() {
        RecordedCall<FetchRequest, FetchResponse> call =
                fetch(request(0).setConsistency(FetchConsistency.FETCH_CONSISTENCY_LINEARIZABLE));
        world.clock.advanceMs(11_000);
        world.group.tick(world.clock);
        assertEquals("QUORUM_LOST", error(call).getReason());
    }

    @Test
    void unknownTopicFailsOnlyItsPartition() {
        append(Batches.plain("a"));
        FetchResponse response = fetch(request(0)
                        .addPartitions(FetchPartition.newBuilder()
                                .setTarget(TopicPartition.newBuilder().setTopic("nothing"))))
                .response();
        assertEquals(1, response.getPartitions(0).getData().getRecords().getRecordsCount());
        assertEquals("UNKNOWN_TOPIC", response.getPartitions(1).getError().getReason());
    }

    @Test
    void invalidRequestIsRejected() {
        List<FetchRequest.Builder> invalid = List.of(
                FetchRequest.newBuilder(),
                request(0).setMaxWaitMs(-1),
                request(0).setMaxWaitMs(30_001),
                request(0).setMaxBytes(-5),
                request(0).setMinBytes(Integer.MAX_VALUE),
                request(0).setFormatValue(17),
                request(0).setConsistencyValue(9),
                request(0).addPartitions(partition(1)),
                FetchRequest.newBuilder().addPartitions(partition(0).setMaxBytes(-1)));
        invalid.forEach(each -> fetch(each).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST"));
        fetch(request(0).setClusterId("another")).error(Status.Code.FAILED_PRECONDITION, "WRONG_CLUSTER");
    }

    @Test
    void fetchIsForwardedOneHop() throws IOException {
        Recorder second = otherLeader();
        FetchRequest.Builder request = FetchRequest.newBuilder().addPartitions(logs());
        RecordedCall<FetchRequest, FetchResponse> call = fetch(request);
        assertTrue(second.fetches.getFirst().getNoForward());
        second.respond(Batches.bytes(ProducerStamp.NONE, "x"));
        assertEquals(List.of("0 x"), values(data(call)));
        PartitionError again = error(fetch(request.setNoForward(true)));
        assertEquals("NOT_LEADER", again.getReason());
        assertEquals(2, again.getLeader().getLeaderId());
    }

    @Test
    void localCommitEndsTheLongPollAtOtherLeaders() throws IOException {
        Recorder second = otherLeader();
        RecordedCall<FetchRequest, FetchResponse> call = pollBoth(second, request(0));
        ServerCallStreamObserver<FetchResponse> poll = second.open.getLast();
        append(Batches.plain("a"));
        assertTrue(poll.isCancelled());
        assertEquals(0, second.fetches.getLast().getMaxWaitMs());
        second.respond();
        assertEquals(List.of("0 a"), values(data(call)));
    }

    @Test
    void remoteCommitEndsTheLocalLongPoll() throws IOException {
        Recorder second = otherLeader();
        RecordedCall<FetchRequest, FetchResponse> call = pollBoth(second, request(0));
        second.respond(Batches.bytes(ProducerStamp.NONE, "x"));
        world.group.run();
        assertEquals(List.of(), values(data(call)));
        assertEquals(List.of("0 x"), values(call.response().getPartitions(1).getData()));
    }

    @Test
    void minBytesCountsAcrossLeaders() throws IOException {
        Recorder second = otherLeader();
        int batchBytes = Batches.plain("a").sizeBytes();
        RecordedCall<FetchRequest, FetchResponse> call =
                pollBoth(second, request(0).setMinBytes(2 * batchBytes));
        append(Batches.plain("a"));
        second.respond();
        world.group.run();
        assertFalse(call.isClosed());
        second.respond(Batches.bytes(ProducerStamp.NONE, "x"));
        world.group.run();
        assertEquals(List.of("0 a"), values(data(call)));
        assertEquals(List.of("0 x"), values(call.response().getPartitions(1).getData()));
    }

    @Test
    void maxBytesCountsAcrossLeaders() throws IOException {
        Recorder second = otherLeader();
        append(Batches.plain("a"));
        RecordedCall<FetchRequest, FetchResponse> call =
                fetch(request(0).addPartitions(logs()).setMaxBytes(1).setFormat(RecordFormat.RECORD_FORMAT_ENCODED));
        second.respond(Batches.bytes(ProducerStamp.NONE, "x"));
        assertEquals(1, data(call).getEncodedBatchesCount());
        assertEquals(0, call.response().getPartitions(1).getData().getEncodedBatchesCount());
    }

    @Test
    void cancelledFetchEndsItsForwardedPoll() throws IOException {
        Recorder second = otherLeader();
        pollBoth(second, request(0)).cancel();
        assertTrue(second.open.getLast().isCancelled());
    }

    private Recorder otherLeader() throws IOException {
        Recorder second = new Recorder();
        rpc.other(2, second);
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        return second;
    }

    /** Returns a fetch that waits at this broker and at the other leader. */
    private RecordedCall<FetchRequest, FetchResponse> pollBoth(Recorder second, FetchRequest.Builder local) {
        RecordedCall<FetchRequest, FetchResponse> call =
                fetch(local.addPartitions(logs()).setMaxWaitMs(20_000));
        second.respond();
        world.group.run();
        assertEquals(20_000, second.fetches.getLast().getMaxWaitMs());
        assertFalse(call.isClosed());
        return call;
    }

    private static FetchPartition.Builder logs() {
        return FetchPartition.newBuilder().setTarget(TopicPartition.newBuilder().setTopic("logs"));
    }

    @Test
    void offsetsAreListed() throws IOException {
        Recorder second = new Recorder();
        rpc.other(2, second);
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        append(Batches.plain("a", "b"));
        RecordedCall<ListOffsetsRequest, ListOffsetsResponse> call = new RecordedCall<>();
        FetchServiceGrpc.newStub(rpc.channel)
                .listOffsets(
                        ListOffsetsRequest.newBuilder()
                                .addPartitions(query().setEarliest(true))
                                .addPartitions(query().setLatest(true))
                                .addPartitions(query().setTimestampMs(Batches.TIME_MS))
                                .addPartitions(query().setTimestampMs(Batches.TIME_MS + 1))
                                .addPartitions(query())
                                .addPartitions(query().setTarget(
                                                TopicPartition.newBuilder().setTopic("logs"))
                                        .setLatest(true))
                                .build(),
                        call);
        world.group.run();
        world.runColdReads();
        assertFalse(call.isClosed(), "the latest offset needs a read barrier");
        world.group.tick(world.clock);
        world.group.acknowledgeHeartbeat();
        world.group.tick(world.clock);
        List<String> offsets = call.response().getOffsetsList().stream()
                .map(each -> each.hasError() ? each.getError().getReason() : "" + each.getOffset())
                .toList();
        assertEquals(List.of("0", "2", "0", "-1", "INVALID_REQUEST", "77"), offsets);
    }

    private static final class Recorder extends FetchServiceGrpc.FetchServiceImplBase {
        private final List<FetchRequest> fetches = new ArrayList<>();
        private final List<ServerCallStreamObserver<FetchResponse>> open = new ArrayList<>();

        @Override
        public void fetch(FetchRequest request, StreamObserver<FetchResponse> client) {
            fetches.add(request);
            open.add((ServerCallStreamObserver<FetchResponse>) client);
        }

        /** Responds to the latest fetch. */
        void respond(ByteBuffer... batches) {
            FetchResponse.Builder response = FetchResponse.newBuilder();
            FetchedData.Builder data = response.addPartitionsBuilder().getDataBuilder();
            for (ByteBuffer batch : batches) {
                data.addEncodedBatches(ByteString.copyFrom(batch)).setHighWatermark(1);
            }
            StreamObserver<FetchResponse> client = open.getLast();
            client.onNext(response.build());
            client.onCompleted();
        }

        @Override
        public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> client) {
            client.onNext(ListOffsetsResponse.newBuilder()
                    .addOffsets(ListedOffset.newBuilder().setOffset(77))
                    .build());
            client.onCompleted();
        }
    }

    private void append(CheckedBatch... batches) {
        for (CheckedBatch batch : batches) {
            world.produce(batch, Acks.NONE);
        }
        world.group.commitAll();
    }

    private static void append(ReplicaFixture world, CheckedBatch batch) {
        world.produce(batch, Acks.NONE);
        world.group.commitAll();
    }

    private RecordedCall<FetchRequest, FetchResponse> fetch(FetchRequest.Builder request) {
        RecordedCall<FetchRequest, FetchResponse> call = new RecordedCall<>();
        FetchServiceGrpc.newStub(rpc.channel).fetch(request.build(), call);
        world.group.run();
        return call;
    }

    private static FetchRequest.Builder request(long offset) {
        return FetchRequest.newBuilder().addPartitions(partition(offset));
    }

    private static FetchPartition.Builder partition(long offset) {
        return FetchPartition.newBuilder().setTarget(GrpcFixture.TARGET).setOffset(offset);
    }

    private static ListOffsetsPartition.Builder query() {
        return ListOffsetsPartition.newBuilder().setTarget(GrpcFixture.TARGET);
    }

    private static FetchedData data(RecordedCall<FetchRequest, FetchResponse> call) {
        FetchedPartition partition = call.response().getPartitions(0);
        assertTrue(partition.hasData(), partition.toString());
        return partition.getData();
    }

    private static PartitionError error(RecordedCall<FetchRequest, FetchResponse> call) {
        return call.response().getPartitions(0).getError();
    }

    private static List<String> values(FetchedData data) {
        return data.getRecords().getRecordsList().stream()
                .map(record -> record.getOffset() + " " + text(record.getValue()))
                .toList();
    }

    private static String text(ByteString bytes) {
        return bytes.toStringUtf8();
    }

    private static GrpcFixture newFixture() {
        try {
            PartitionSettings settings = Copy.of(PartitionSettings.DEFAULT)
                    .with(PartitionSettings::maxFetchWaiters, MAX_WAITERS)
                    .build();
            return new GrpcFixture(new ReplicaFixture(settings), ClientMemory.withDefaults());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
