package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unary produce: appends, validation and forwarding. */
class ProduceServiceTest {
    private GrpcFixture rpc = newFixture();
    private ReplicaFixture world = rpc.world;

    @BeforeEach
    void lead() {
        world.group.leadReady(1);
    }

    @AfterEach
    void close() {
        rpc.close();
    }

    @Test
    void plainRecordsAreEncodedOnceAsOneBatch() throws InvalidBatchException {
        Record full = Record.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setHasKey(true)
                .setValue(ByteString.copyFromUtf8("v"))
                .setTimestampMs(123)
                .addHeaders(RecordHeader.newBuilder().setKey("h").setNullValue(true))
                .build();
        Record tombstone =
                Record.newBuilder().setHasKey(true).setNullValue(true).build();
        RecordedCall<ProduceRequest, ProduceResponse> call = produce(records(full, tombstone));
        assertFalse(call.isClosed());
        world.group.commitAll();
        Appended appended = call.response().getResults(0).getAppended();
        assertEquals(0, appended.getBaseOffset());
        assertEquals(1, appended.getLastOffset());
        assertEquals(AckLevel.ACK_LEVEL_QUORUM, appended.getReached());
        RecordReader reader = lastBatch().records((type, payload, max) -> payload, 1 << 20);
        BatchRecord first = reader.next();
        assertEquals(123, first.timestampMs());
        assertEquals("h", first.headers().getFirst().key());
        BatchRecord second = reader.next();
        assertEquals(world.clock.millis(), second.timestampMs());
        assertEquals(0, second.key().remaining());
        assertEquals(null, second.value());
    }

    @Test
    void unspecifiedAckLevelMeansQuorum() {
        RecordedCall<ProduceRequest, ProduceResponse> call = produce(encoded(Batches.bytes(ProducerStamp.NONE, "a")));
        world.group.durableAll();
        assertFalse(call.isClosed());
        world.group.commitAll();
        assertEquals(
                AckLevel.ACK_LEVEL_QUORUM,
                call.response().getResults(0).getAppended().getReached());
    }

    @Test
    void budgetIsReleasedWithTheResponse() {
        RecordedCall<ProduceRequest, ProduceResponse> call = produce(encoded(Batches.bytes(ProducerStamp.NONE, "a")));
        assertTrue(rpc.budget.usedBytes() > 0);
        world.group.commitAll();
        assertTrue(call.isClosed());
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void corruptChecksumIsRejected() {
        ByteBuffer batch = Batches.bytes(ProducerStamp.NONE, "hello");
        batch.put(batch.limit() - 1, (byte) (batch.get(batch.limit() - 1) ^ 1));
        assertRejected(encoded(batch), "CORRUPT_BATCH", Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void truncatedBatchIsRejected() {
        ByteBuffer batch = Batches.bytes(ProducerStamp.NONE, "hello");
        assertRejected(encoded(batch.slice(0, batch.remaining() - 3)), "CORRUPT_BATCH", Status.Code.INVALID_ARGUMENT);
        assertRejected(encoded(ByteBuffer.allocate(10)), "CORRUPT_BATCH", Status.Code.INVALID_ARGUMENT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 1_000_000, Integer.MAX_VALUE, -1})
    void wrongRecordCountIsRejected(int count) {
        ByteBuffer batch = Batches.bytes(ProducerStamp.NONE, "a", "b");
        batch.putInt(57, count);
        batch.putInt(23, count - 1);
        restampChecksum(batch);
        assertRejected(encoded(batch), "INVALID_RECORD", Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void twoBatchesInOneWriteAreRejected() {
        ByteBuffer one = Batches.bytes(ProducerStamp.NONE, "a");
        ByteBuffer two = ByteBuffer.allocate(one.remaining() * 2)
                .put(one.duplicate())
                .put(one)
                .flip();
        assertRejected(encoded(two), "CORRUPT_BATCH", Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void transactionalBatchWithoutATransactionalIdIsRejected() {
        ByteBuffer batch = Batches.bytes(new ProducerStamp(5, (short) 0, 0, true), "a");
        assertRejected(encoded(batch), "INVALID_RECORD", Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void batchOverTheLimitIsRejectedEncodedOrPlain() {
        String large = "x".repeat((1 << 20) + 1);
        assertRejected(
                encoded(Batches.bytes(ProducerStamp.NONE, large)), "RECORD_TOO_LARGE", Status.Code.INVALID_ARGUMENT);
        assertRejected(
                records(Record.newBuilder()
                        .setValue(ByteString.copyFromUtf8(large))
                        .build()),
                "RECORD_TOO_LARGE",
                Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void contradictoryRecordsAreRejected() {
        assertRejected(
                records(Record.newBuilder().setTimestampMs(-1).build()),
                "INVALID_RECORD",
                Status.Code.INVALID_ARGUMENT);
        assertRejected(
                records(Record.newBuilder()
                        .setNullValue(true)
                        .setValue(ByteString.copyFromUtf8("v"))
                        .build()),
                "INVALID_RECORD",
                Status.Code.INVALID_ARGUMENT);
        assertRejected(records(), "INVALID_REQUEST", Status.Code.INVALID_ARGUMENT);
        assertRejected(
                PartitionWrite.newBuilder().setTarget(GrpcFixture.TARGET).build(),
                "INVALID_REQUEST",
                Status.Code.INVALID_ARGUMENT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"../x", "", "a\u0007b", "\u001b[2J", "topic/with/slash"})
    void hostileNamesAreRejected(String name) {
        PartitionError error = assertRejected(to(name, 0), "INVALID_NAME", Status.Code.INVALID_ARGUMENT);
        assertTrue(error.getMessage().chars().allMatch(c -> c >= ' ' && c <= '~'), error.getMessage());
    }

    @Test
    void longNameIsRejected() {
        assertRejected(to("n".repeat(300), 0), "INVALID_NAME", Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void unknownTopicAndPartitionAreNamed() {
        rpc.routes.put(GrpcFixture.id("orders", 7), new LeaderLookup.Route.UnknownPartition(6));
        assertRejected(to("nothing", 0), "UNKNOWN_TOPIC", Status.Code.NOT_FOUND);
        PartitionError error = assertRejected(to("orders", 7), "UNKNOWN_PARTITION", Status.Code.NOT_FOUND);
        assertEquals("6", error.getMetadataOrThrow("partitions"));
    }

    @Test
    void wrongClusterIsRejectedAsAWhole() {
        RecordedCall<ProduceRequest, ProduceResponse> call = send(ProduceRequest.newBuilder()
                .setClusterId("another")
                .addWrites(encoded(Batches.bytes(ProducerStamp.NONE, "a")))
                .build());
        call.error(Status.Code.FAILED_PRECONDITION, "WRONG_CLUSTER");
        assertEquals(1, world.group.entries().size());
    }

    @Test
    void invalidRequestIsRejectedAsAWhole() {
        send(ProduceRequest.getDefaultInstance()).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        PartitionWrite write = encoded(Batches.bytes(ProducerStamp.NONE, "a"));
        send(ProduceRequest.newBuilder().addWrites(write).setTimeoutMs(-1).build())
                .error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        send(ProduceRequest.newBuilder().addWrites(write).setAcksValue(9).build())
                .error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        assertEquals(1, world.group.entries().size());
    }

    @Test
    void brokerWithoutBudgetThrottles() throws IOException {
        try (GrpcFixture small = new GrpcFixture(new ReplicaFixture(), ClientMemory.of(10, 10, 100_000))) {
            small.world.group.leadReady(1);
            RecordedCall<ProduceRequest, ProduceResponse> call = new RecordedCall<>();
            ProduceServiceGrpc.newStub(small.channel)
                    .produce(
                            ProduceRequest.newBuilder()
                                    .addWrites(encoded(Batches.bytes(ProducerStamp.NONE, "a")))
                                    .build(),
                            call);
            call.error(Status.Code.RESOURCE_EXHAUSTED, "THROTTLED");
            assertEquals(0, small.budget.usedBytes());
        }
    }

    @Test
    void responseIsSentBeforeTheDeadline() {
        RecordedCall<ProduceRequest, ProduceResponse> call = new RecordedCall<>();
        ProduceServiceGrpc.newStub(rpc.channel)
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .produce(
                        ProduceRequest.newBuilder()
                                .setTimeoutMs(400)
                                .addWrites(encoded(Batches.bytes(ProducerStamp.NONE, "a")))
                                .build(),
                        call);
        world.group.run();
        world.clock.advanceMs(350);
        world.group.tick(world.clock);
        PartitionError error = call.response().getResults(0).getError();
        assertEquals("COMMIT_TIMEOUT", error.getReason());
        assertFalse(error.getDefinitelyNotWritten());
    }

    @Test
    void electionIsReportedAtOnce() {
        world.group.follow(2, null);
        assertRejected(to("orders", 0), "NO_LEADER", Status.Code.UNAVAILABLE);
    }

    @Test
    void otherLeadersWritesAreForwardedTogetherAndNotAgain() throws IOException {
        Recorder second = new Recorder();
        Recorder third = new Recorder();
        rpc.other(2, second);
        rpc.other(3, third);
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        rpc.routes.put(GrpcFixture.id("logs", 1), GrpcFixture.known(11, new LeaderAndEpoch(3, 5)));
        rpc.routes.put(GrpcFixture.id("logs", 2), GrpcFixture.known(12, new LeaderAndEpoch(2, 5)));
        RecordedCall<ProduceRequest, ProduceResponse> call = send(ProduceRequest.newBuilder()
                .setAcks(AckLevel.ACK_LEVEL_LEADER)
                .addWrites(to("logs", 0))
                .addWrites(to("orders", 0))
                .addWrites(to("logs", 1))
                .addWrites(to("logs", 2))
                .build());
        world.group.commitAll();
        assertEquals(
                List.of("logs-0", "orders-0", "logs-1", "logs-2"),
                call.response().getResultsList().stream()
                        .map(result -> result.getTarget().getTopic() + "-"
                                + result.getTarget().getPartition())
                        .toList());
        assertTrue(call.response().getResultsList().stream().allMatch(PartitionWriteResult::hasAppended));
        assertEquals(1, second.requests.size());
        ProduceRequest forwarded = second.requests.getFirst();
        assertEquals(2, forwarded.getWritesCount());
        assertTrue(forwarded.getNoForward());
        assertTrue(forwarded.getTimeoutMs() > 0 && forwarded.getTimeoutMs() < 30_000);
        assertEquals(AckLevel.ACK_LEVEL_LEADER, forwarded.getAcks());
        assertEquals(1, third.requests.size());
    }

    @Test
    void secondHopIsRejectedWithTheLeader() {
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        RecordedCall<ProduceRequest, ProduceResponse> call = send(ProduceRequest.newBuilder()
                .setNoForward(true)
                .addWrites(to("logs", 0))
                .build());
        PartitionError error = call.response().getResults(0).getError();
        assertEquals("NOT_LEADER", error.getReason());
        assertEquals(2, error.getLeader().getLeaderId());
        assertEquals("broker2:9092", error.getLeader().getEndpoint());
        assertEquals(5, error.getLeader().getLeaderEpoch());
        assertTrue(error.getDefinitelyNotWritten());
    }

    @Test
    void brokenConnectionToTheLeaderLeavesTheOutcomeUnknown() throws IOException {
        rpc.other(2, new ProduceServiceGrpc.ProduceServiceImplBase() {
            @Override
            public void produce(ProduceRequest request, StreamObserver<ProduceResponse> client) {
                client.onError(Status.UNAVAILABLE.asRuntimeException());
            }
        });
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        PartitionError error = send(ProduceRequest.newBuilder()
                        .addWrites(to("logs", 0))
                        .build())
                .response()
                .getResults(0)
                .getError();
        assertEquals("LEADERSHIP_LOST", error.getReason());
        assertFalse(error.getDefinitelyNotWritten());
    }

    @Test
    void failureOfTheForwardedCallKeepsItsReason() throws IOException {
        rpc.other(2, new ProduceServiceGrpc.ProduceServiceImplBase() {
            @Override
            public void produce(ProduceRequest request, StreamObserver<ProduceResponse> client) {
                client.onError(GrpcErrors.toException(Failure.of(ErrorReason.THROTTLED, "over budget")));
            }
        });
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        PartitionError error = send(ProduceRequest.newBuilder()
                        .addWrites(to("logs", 0))
                        .build())
                .response()
                .getResults(0)
                .getError();
        assertEquals("THROTTLED", error.getReason());
        assertTrue(error.getDefinitelyNotWritten());
    }

    @Test
    void newerLocalTermOverridesTheLeadershipTable() throws IOException {
        Recorder third = new Recorder();
        rpc.other(3, third);
        rpc.routes.put(GrpcFixture.id("orders", 0), GrpcFixture.known(1, new LeaderAndEpoch(2, 1)));
        world.group.follow(2, 3);
        send(ProduceRequest.newBuilder().addWrites(to("orders", 0)).build());
        assertEquals(1, third.requests.size());
    }

    @Test
    void producerIdsAreAllocated() {
        RecordedCall<InitProducerRequest, InitProducerResponse> call = new RecordedCall<>();
        ProduceServiceGrpc.newStub(rpc.channel).initProducer(InitProducerRequest.getDefaultInstance(), call);
        assertEquals(1_000, call.response().getProducerId());
    }

    /** Reports every write as appended. */
    private static final class Recorder extends ProduceServiceGrpc.ProduceServiceImplBase {
        private final List<ProduceRequest> requests = new ArrayList<>();

        @Override
        public void produce(ProduceRequest request, StreamObserver<ProduceResponse> client) {
            requests.add(request);
            ProduceResponse.Builder response = ProduceResponse.newBuilder();
            request.getWritesList()
                    .forEach(write -> response.addResults(PartitionWriteResult.newBuilder()
                            .setTarget(write.getTarget())
                            .setAppended(Appended.getDefaultInstance())));
            client.onNext(response.build());
            client.onCompleted();
        }
    }

    private PartitionError assertRejected(PartitionWrite write, String reason, Status.Code code) {
        int entries = world.group.entries().size();
        PartitionError error = produce(write).response().getResults(0).getError();
        assertEquals(reason, error.getReason(), error.getMessage());
        assertEquals(code.value(), error.getCode());
        assertTrue(error.getDefinitelyNotWritten());
        assertEquals(entries, world.group.entries().size());
        return error;
    }

    private RecordedCall<ProduceRequest, ProduceResponse> produce(PartitionWrite write) {
        return send(ProduceRequest.newBuilder().addWrites(write).build());
    }

    private RecordedCall<ProduceRequest, ProduceResponse> send(ProduceRequest request) {
        RecordedCall<ProduceRequest, ProduceResponse> call = new RecordedCall<>();
        ProduceServiceGrpc.newStub(rpc.channel).produce(request, call);
        world.group.run();
        return call;
    }

    private RecordBatch lastBatch() throws InvalidBatchException {
        return RecordBatch.of(EntryFrame.payload(world.group.entries().getLast()));
    }

    private static PartitionWrite records(Record... records) {
        return PartitionWrite.newBuilder()
                .setTarget(GrpcFixture.TARGET)
                .setRecords(RecordList.newBuilder().addAllRecords(List.of(records)))
                .build();
    }

    private static PartitionWrite encoded(ByteBuffer batch) {
        return PartitionWrite.newBuilder()
                .setTarget(GrpcFixture.TARGET)
                .setEncodedBatch(ByteString.copyFrom(batch))
                .build();
    }

    private static PartitionWrite to(String topic, int partition) {
        return PartitionWrite.newBuilder()
                .setTarget(TopicPartition.newBuilder().setTopic(topic).setPartition(partition))
                .setRecords(
                        RecordList.newBuilder().addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8("v"))))
                .build();
    }

    /** Recomputes the CRC, so that only the modified field is invalid. */
    private static void restampChecksum(ByteBuffer batch) {
        java.util.zip.CRC32C crc = new java.util.zip.CRC32C();
        crc.update(batch.slice(21, batch.limit() - 21));
        batch.putInt(17, (int) crc.getValue());
    }

    private static GrpcFixture newFixture() {
        try {
            return new GrpcFixture();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
