package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.testing.Batches;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.Status;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Targets and conditions of writes. Of three partitions, "abc" belongs to 0 and "a" to 1, which has no leader. */
class WriteTargetTest {
    private static final ProducerSequence PRODUCER = ProducerSequence.getDefaultInstance();
    private static final TopicPartition ANY =
            GrpcFixture.TARGET.toBuilder().setPartition(-1).build();

    private GrpcFixture rpc;

    @BeforeEach
    void lead() throws IOException {
        rpc = new GrpcFixture();
        rpc.world.group.leadReady(1);
        rpc.routes.put(GrpcFixture.id("orders", 1), GrpcFixture.known(2, LeaderAndEpoch.UNKNOWN));
        rpc.routes.put(GrpcFixture.id("orders", Integer.MAX_VALUE), new LeaderLookup.Route.UnknownPartition(3));
    }

    @AfterEach
    void close() {
        rpc.close();
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void partlyWrittenWriteIsNotDefinitelyUnwritten() {
        PartitionWriteResult result = result(keyed("orders", "abc", "a", ""));
        assertEquals("NO_LEADER", result.getError().getReason());
        assertFalse(result.getError().getDefinitelyNotWritten());
        assertEquals(List.of(0, 2), result.getParts(0).getRecordIndexesList());
        assertEquals(1, result.getParts(0).getAppended().getLastOffset());
        assertTrue(result.getParts(1).getError().getDefinitelyNotWritten());

        rpc.world.group.follow(2, null);
        assertTrue(result(keyed("orders", "abc", "a")).getError().getDefinitelyNotWritten());
        assertEquals("UNKNOWN_TOPIC", result(keyed("nothing", "a")).getError().getReason());
    }

    @Test
    void clientThatHasChosenWritesToPartitionZero() {
        for (PartitionWrite.Builder write : List.of(
                keyed("orders", "a").setTarget(GrpcFixture.TARGET),
                keyed("orders", "a").setTarget(GrpcFixture.TARGET).setProducer(PRODUCER),
                keyed("orders", ""),
                encoded().setTarget(GrpcFixture.TARGET))) {
            PartitionWriteResult result = result(write);
            assertTrue(result.hasAppended(), result::toString);
            assertEquals(GrpcFixture.TARGET, result.getTarget());
        }
    }

    @Test
    void keysDecideDespiteProducerAndLeaderEpoch() {
        for (PartitionWrite.Builder write : List.of(
                keyed("orders", "a", "a").setProducer(PRODUCER),
                keyed("orders", "a").setProducer(PRODUCER).setTarget(ANY),
                keyed("orders", "a").setProducer(PRODUCER).setExpectedEndOffset(0),
                keyed("orders", "a").setLeaderEpoch(1))) {
            assertEquals(1, result(write).getTarget().getPartition());
        }
        assertEquals(0, rpc.world.group.proposals());
    }

    @Test
    void encodedBatchMustNameOneOfSeveralPartitions() {
        assertEquals("INVALID_REQUEST", result(encoded()).getError().getReason());
        stream(encoded()).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        assertEquals(0, rpc.world.group.proposals());
    }

    @Test
    void keylessWritesForAnyPartitionTakeTurns() {
        for (int i = 0; i < 4; i++) {
            assertEquals(
                    i % 3,
                    result(keyed("orders", "", "").setTarget(ANY)).getTarget().getPartition());
        }
    }

    @Test
    void impossibleCombinationsWriteNothing() {
        for (PartitionWrite.Builder write : List.of(
                keyed("orders", "").setTarget(ANY).setProducer(PRODUCER),
                keyed("orders", "a", "abc").setProducer(PRODUCER),
                keyed("orders", "a", "").setProducer(PRODUCER),
                keyed("orders", "a", "abc").setLeaderEpoch(1),
                keyed("orders").setTarget(ANY).setEncodedBatch(ByteString.EMPTY),
                keyed("orders", "").setTarget(ANY).setExpectedEndOffset(0),
                keyed("orders", "a", "abc").setExpectedEndOffset(0),
                keyed("orders", "").setExpectedEndOffset(-1))) {
            produce(write, AckLevel.ACK_LEVEL_QUORUM).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        }
        produce(keyed("orders", "").setExpectedEndOffset(0), AckLevel.ACK_LEVEL_LEADER)
                .error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        stream(keyed("orders", "a").setProducer(PRODUCER)).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        stream(keyed("orders", "a")).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        assertEquals(0, rpc.world.group.proposals());
    }

    @Test
    void streamChecksConditions() {
        rpc.world.group.confirmsReads(true);
        for (String reason : List.of("", "END_OFFSET_MISMATCH")) {
            ProduceStreamResponse response = stream(keyed("orders", "abc").setExpectedEndOffset(0))
                    .responses()
                    .getFirst();
            assertEquals(reason, response.getResults(0).getResult().getError().getReason());
        }
    }

    @Test
    void writeForAnotherTopicIdIsRejected() {
        PartitionWrite.Builder write = keyed("orders", "abc").setExpectedEndOffset(0);
        assertEquals(
                "UNKNOWN_TOPIC",
                result(write.setTopicId(new UUID(1, 1).toString())).getError().getReason());
        assertTrue(
                result(write.setTopicId(rpc.world.replica.topicId().toString())).hasAppended());
    }

    private PartitionWriteResult result(PartitionWrite.Builder write) {
        return produce(write, AckLevel.ACK_LEVEL_QUORUM).response().getResults(0);
    }

    private RecordedCall<ProduceRequest, ProduceResponse> produce(PartitionWrite.Builder write, AckLevel acks) {
        RecordedCall<ProduceRequest, ProduceResponse> call = new RecordedCall<>();
        ProduceServiceGrpc.newStub(rpc.channel)
                .produce(
                        ProduceRequest.newBuilder()
                                .setAcks(acks)
                                .addWrites(write)
                                .build(),
                        call);
        commit();
        return call;
    }

    private RecordedCall<ProduceStreamRequest, ProduceStreamResponse> stream(PartitionWrite.Builder write) {
        RecordedCall<ProduceStreamRequest, ProduceStreamResponse> call = new RecordedCall<>();
        ProduceServiceGrpc.newStub(rpc.channel)
                .produceStream(call)
                .onNext(ProduceStreamRequest.newBuilder().addWrites(write).build());
        commit();
        return call;
    }

    private void commit() {
        rpc.world.group.run();
        rpc.world.group.commitAll();
    }

    private static PartitionWrite.Builder encoded() {
        return keyed("orders").setEncodedBatch(ByteString.copyFrom(Batches.bytes(ProducerStamp.NONE, "a")));
    }

    private static PartitionWrite.Builder keyed(String topic, String... keys) {
        PartitionWrite.Builder write = PartitionWrite.newBuilder()
                .setTarget(TopicPartition.newBuilder().setTopic(topic));
        for (String key : keys) {
            ByteString bytes = ByteString.copyFromUtf8(key);
            write.getRecordsBuilder().addRecordsBuilder().setKey(bytes).setValue(bytes);
        }
        return write;
    }
}
