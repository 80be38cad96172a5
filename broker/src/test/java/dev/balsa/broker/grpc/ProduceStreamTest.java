package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.IndexedWriteResult;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.raft.core.RejectReason;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Pipelined produce: ordering per partition, rejection until resumed, and backpressure. */
class ProduceStreamTest {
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
    void pipelinedResultsAreSentInOrder() {
        Client client = new Client(false);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        client.send(AckLevel.ACK_LEVEL_NONE, write("b", false));
        client.send(AckLevel.ACK_LEVEL_LEADER, write("c", false));
        world.group.durableAll();
        // The last two writes are complete, but their results wait for the first.
        assertEquals(List.of(), client.outcomes());
        world.group.commitAll();
        assertEquals(List.of("1:0 ok 0", "2:0 ok -1", "3:0 ok 2"), client.outcomes());
        client.stream.onCompleted();
        assertTrue(client.call.isCompleted());
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void streamIsNotReadWhileItsWritesAwaitAdmissionAndMemoryIsScarce() {
        assertTrue(rpc.budget.tryAcquire(new ByteBudget.Share(), rpc.budget.limitBytes() / 2));
        Client client = new Client(false);
        client.sendWithoutRunning(
                AckLevel.ACK_LEVEL_QUORUM,
                Collections.nCopies(1_000, write("a", false)).toArray(PartitionWrite[]::new));
        long usedBytes = rpc.budget.usedBytes();
        client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        assertEquals(usedBytes, rpc.budget.usedBytes());

        world.group.run();
        assertEquals(1_001, ReplicaFixture.baseOffsets(world.group.entries()).size());
    }

    @Test
    void multiPartitionRequestGetsPartialResponses() {
        Client client = new Client(false);
        PartitionWrite unknown = write("x", false).toBuilder()
                .setTarget(TopicPartition.newBuilder().setTopic("nothing"))
                .build();
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false), unknown, write("b", false));
        assertEquals(List.of("1:1 UNKNOWN_TOPIC"), client.outcomes());
        world.group.commitAll();
        assertEquals(List.of("1:1 UNKNOWN_TOPIC", "1:0 ok 0", "1:2 ok 1"), client.outcomes());
    }

    @Test
    void partitionIsRejectedAfterAFailureUntilItResumes() {
        Client client = new Client(false);
        world.group.rejectProposals(RejectReason.OVERLOADED);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        world.group.rejectProposals(null);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", true));
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        world.group.commitAll();
        assertEquals(
                List.of("1:0 THROTTLED", "2:0 STREAM_PARTITION_FAILED", "3:0 ok 0", "4:0 ok 1"), client.outcomes());
    }

    /** The broker is overloaded when "b" arrives, and "a", which resumes, still waits to be served. */
    @Test
    void resumeClearsOnlyEarlierFailures() {
        Client client = new Client(false);
        world.group.rejectProposals(RejectReason.OVERLOADED);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        world.group.rejectProposals(null);
        client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, write("a", true));
        world.group.loopIsFull(true);
        client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        world.group.loopIsFull(false);
        world.group.run();
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("c", false));
        world.group.commitAll();
        assertEquals(
                List.of("1:0 THROTTLED", "2:0 ok 0", "3:0 THROTTLED", "4:0 STREAM_PARTITION_FAILED"),
                client.outcomes());
    }

    @Test
    void corruptBatchDoesNotFailEarlierWrites() {
        Client client = new Client(false);
        client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, corrupt());
        client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, write("c", false));
        world.group.run();
        world.group.commitAll();
        assertEquals(List.of("1:0 ok 0", "2:0 CORRUPT_BATCH", "3:0 STREAM_PARTITION_FAILED"), client.outcomes());
    }

    @Test
    void streamIsNotForwardedByDefault() {
        world.group.follow(2, 3);
        Client client = new Client(false);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        IndexedWriteResult result = client.call.responses().getFirst().getResults(0);
        assertEquals("NOT_LEADER", result.getResult().getError().getReason());
        assertEquals("broker3:9092", result.getResult().getError().getLeader().getEndpoint());
        // Leader again: what was sent after the failed batch must still not overtake it.
        world.group.leadReady(3);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        assertEquals("2:0 STREAM_PARTITION_FAILED", client.outcomes().getLast());
    }

    /** Leadership moves here while "a" is at the former leader. "b" could commit first, although "a" fails. */
    @Test
    void forwardedWriteIsNotOvertakenAfterALeaderChange() throws IOException {
        List<StreamObserver<ProduceResponse>> forwarded = new ArrayList<>();
        rpc.other(3, new ProduceServiceGrpc.ProduceServiceImplBase() {
            @Override
            public void produce(ProduceRequest request, StreamObserver<ProduceResponse> observer) {
                forwarded.add(observer);
            }
        });
        world.group.follow(2, 3);
        Client client = new Client(false);
        client.forwards = true;
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        world.group.leadReady(3);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", true));
        world.group.commitAll();
        assertEquals(List.of(), client.outcomes());

        forwarded.getFirst().onError(GrpcErrors.toException(Failures.throttled("over budget")));
        world.group.run();
        world.group.commitAll();
        assertEquals(List.of("1:0 THROTTLED", "2:0 STREAM_PARTITION_FAILED", "3:0 ok 0"), client.outcomes());
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void forwardingStreamRespondsOnceEvenIfItIsHalfClosedDuringTopicCreation() {
        CompletableFuture<Map<String, Failure>> created = new CompletableFuture<>();
        rpc.topicCreation = (_, _) -> created;
        Client client = new Client(false);
        client.forwards = true;
        PartitionWrite unknown = write("x", false).toBuilder()
                .setTarget(TopicPartition.newBuilder().setTopic("new"))
                .build();
        client.send(AckLevel.ACK_LEVEL_QUORUM, unknown, write("a", false));
        client.stream.onCompleted();
        assertFalse(client.call.isClosed());

        created.complete(Map.of("new", Failures.throttled("too many topics")));
        world.group.run();
        world.group.commitAll();
        assertEquals(List.of("1:0 THROTTLED", "1:1 ok 0"), client.outcomes());
        assertEquals(1, client.call.responses().size());
        assertTrue(client.call.isCompleted());
    }

    @Test
    void lostLeadershipFailsInFlightWrites() {
        Client client = new Client(false);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("b", false));
        world.group.follow(2, 3);
        assertEquals(List.of("1:0 LEADERSHIP_LOST", "2:0 LEADERSHIP_LOST"), client.outcomes());
    }

    @Test
    void wrongClusterEndsTheStream() {
        Client client = new Client(false);
        client.stream.onNext(ProduceStreamRequest.newBuilder()
                .setClusterId("another")
                .addWrites(write("a", false))
                .build());
        assertTrue(isDefinite(client.call.error(Status.Code.FAILED_PRECONDITION, "WRONG_CLUSTER")));
    }

    @Test
    void emptyRequestFailsTheStreamAndReleasesItsBudget() {
        Client client = new Client(false);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        client.stream.onNext(ProduceStreamRequest.getDefaultInstance());
        // This error is the only response for "a", which is in the log.
        assertFalse(isDefinite(client.call.error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST")));
        world.group.commitAll();
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void cancelledStreamReleasesItsBudgetWhenWritesComplete() {
        Client client = new Client(false);
        client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", false));
        client.call.cancel();
        assertTrue(rpc.budget.usedBytes() > 0);
        world.group.commitAll();
        assertEquals(0, rpc.budget.usedBytes());
    }

    /** Nothing commits, so the broker stops reading at the stream's in-flight limit. */
    @Test
    void inFlightLimitAppliesBackpressure() {
        Client client = new Client(false);
        String large = "x".repeat(1_000_000);
        for (int i = 0; i < 40; i++) {
            client.sendWithoutRunning(AckLevel.ACK_LEVEL_QUORUM, write(large, false));
        }
        world.group.run();
        assertTrue(rpc.budget.usedBytes() < 10 << 20, "holds " + rpc.budget.usedBytes());
        for (int i = 0; i < 100 && client.outcomes().size() < 40; i++) {
            world.group.commitAll();
        }
        assertEquals(40, client.outcomes().size());
        assertTrue(client.outcomes().stream().allMatch(outcome -> outcome.contains(" ok ")));
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void unreadResponsesApplyBackpressure() {
        Client client = new Client(true);
        int sent = 10_000;
        for (int i = 0; i < sent; i++) {
            client.send(AckLevel.ACK_LEVEL_NONE, write("a", false));
            if (i % 1_000 == 0) {
                world.group.commitAll();
            }
        }
        world.group.commitAll();
        int taken = world.group.entries().size();
        assertTrue(taken < sent, "took " + taken + " writes of a client that reads nothing");
        client.call.request(Integer.MAX_VALUE);
        for (int i = 0; i < 100 && client.outcomes().size() < sent; i++) {
            world.group.run();
            world.group.commitAll();
        }
        assertEquals(sent, client.outcomes().size());
        assertFalse(client.call.isClosed());
    }

    @Test
    void unreadResponsesRetainNoBatches() {
        Client client = new Client(true);
        String large = "x".repeat(1_000_000);
        for (int i = 0; i < 4; i++) {
            client.send(AckLevel.ACK_LEVEL_QUORUM, write(large, false));
        }
        assertTrue(rpc.budget.usedBytes() > 0);
        for (int i = 0; i < 10; i++) {
            world.group.commitAll();
        }
        assertEquals(List.of(), client.outcomes());
        assertEquals(0, rpc.budget.usedBytes());
    }

    @Test
    void unreadResponsesFailTheStreamWhenMemoryRunsOut() throws IOException {
        try (GrpcFixture small = new GrpcFixture(new ReplicaFixture(), ClientMemory.of(1 << 20, 1 << 20, 4_000))) {
            small.world.group.leadReady(1);
            Client client = new Client(small, true);
            PartitionWrite[] many = new PartitionWrite[100];
            Arrays.fill(many, write("a", false));
            client.send(AckLevel.ACK_LEVEL_NONE, many);
            client.send(AckLevel.ACK_LEVEL_NONE, many);
            assertEquals(101, small.world.group.entries().size());
            client.call.request(Integer.MAX_VALUE);
            assertFalse(isDefinite(client.call.error(Status.Code.RESOURCE_EXHAUSTED, "THROTTLED")));
            assertEquals(0, small.budget.usedBytes());
        }
    }

    @Test
    void throttledWriteKeepsTheStreamOpen() throws IOException {
        try (GrpcFixture small = new GrpcFixture(new ReplicaFixture(), ClientMemory.of(1_000, 1 << 20, 1 << 20))) {
            small.world.group.leadReady(1);
            Client client = new Client(small, false);
            client.send(AckLevel.ACK_LEVEL_QUORUM, write("x".repeat(2_000), false));
            client.send(AckLevel.ACK_LEVEL_QUORUM, write("a", true));
            small.world.group.commitAll();
            assertEquals(List.of("1:0 THROTTLED", "2:0 ok 0"), client.outcomes());
            assertEquals(0, small.budget.usedBytes());
        }
    }

    @Test
    void internalErrorReleasesTheBudget() {
        Client client = new Client(false);
        rpc.bug = new IllegalStateException("thrown by the test");
        PartitionWrite elsewhere = write("a", false).toBuilder()
                .setTarget(TopicPartition.newBuilder().setTopic("elsewhere"))
                .build();
        client.send(AckLevel.ACK_LEVEL_QUORUM, elsewhere);
        assertTrue(client.call.isClosed());
        assertEquals(0, rpc.budget.usedBytes());
    }

    private final class Client {
        private final GrpcFixture at;
        private final RecordedCall<ProduceStreamRequest, ProduceStreamResponse> call;
        private final StreamObserver<ProduceStreamRequest> stream;
        private long sent;
        private boolean forwards;

        Client(boolean manual) {
            this(rpc, manual);
        }

        Client(GrpcFixture at, boolean manual) {
            this.at = at;
            call = new RecordedCall<>(manual);
            stream = ProduceServiceGrpc.newStub(at.channel).produceStream(call);
        }

        void send(AckLevel acks, PartitionWrite... writes) {
            sendWithoutRunning(acks, writes);
            at.world.group.run();
        }

        void sendWithoutRunning(AckLevel acks, PartitionWrite... writes) {
            stream.onNext(ProduceStreamRequest.newBuilder()
                    .setCorrelationId(++sent)
                    .setAcks(acks)
                    .setForward(forwards)
                    .addAllWrites(List.of(writes))
                    .build());
        }

        /** The correlation id, index and outcome of every result, in arrival order. */
        List<String> outcomes() {
            List<String> outcomes = new ArrayList<>();
            for (ProduceStreamResponse response : call.responses()) {
                for (IndexedWriteResult result : response.getResultsList()) {
                    String outcome = result.getResult().hasAppended()
                            ? "ok " + result.getResult().getAppended().getBaseOffset()
                            : result.getResult().getError().getReason();
                    outcomes.add(response.getCorrelationId() + ":" + result.getWriteIndex() + " " + outcome);
                }
            }
            return outcomes;
        }
    }

    private static boolean isDefinite(StatusRuntimeException end) {
        return GrpcErrors.ofForwarded(end, 1).definitelyNotWritten();
    }

    private static PartitionWrite write(String value, boolean resume) {
        return PartitionWrite.newBuilder()
                .setTarget(GrpcFixture.TARGET)
                .setEncodedBatch(ByteString.copyFrom(Batches.bytes(ProducerStamp.NONE, value)))
                .setResume(resume)
                .build();
    }

    private static PartitionWrite corrupt() {
        ByteBuffer batch = Batches.bytes(ProducerStamp.NONE, "b");
        batch.put(batch.limit() - 1, (byte) 77);
        return write("b", false).toBuilder()
                .setEncodedBatch(ByteString.copyFrom(batch))
                .build();
    }

    private static GrpcFixture newFixture() {
        try {
            return new GrpcFixture();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
