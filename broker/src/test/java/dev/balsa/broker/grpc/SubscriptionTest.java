package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.RecordFormat;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.SubscribeResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Subscriptions: ordering, backpressure, keep-alives and loss of leadership. */
class SubscriptionTest {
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
    void recordsArePushedAsTheyCommit() {
        append("a");
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true));
        assertEquals(List.of("a"), values(call));
        world.produce(Batches.plain("b"), Acks.NONE);
        assertEquals(List.of("a"), values(call));
        world.group.commitAll();
        append("c");
        assertEquals(List.of("a", "b", "c"), values(call));
        assertFalse(call.isClosed());
    }

    @Test
    void startMayBeAnOffset() {
        append("a", "b", "c");
        assertEquals(List.of("b", "c"), values(subscribe(request().setOffset(1))));
        var beyond = subscribe(request().setOffset(9));
        confirm();
        beyond.error(Status.Code.OUT_OF_RANGE, "OFFSET_OUT_OF_RANGE");
    }

    @Test
    void deposedLeaderWithALeaseDoesNotResetASubscriberOfItsSuccessor() {
        var beyond = subscribe(request().setOffset(9));
        world.group.follow(2, 3);
        beyond.error(Status.Code.FAILED_PRECONDITION, "NOT_LEADER");
    }

    @Test
    void latestBeginsAtTheEndThatAMajorityConfirms() {
        append("a");
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setLatest(true));
        confirm();
        append("b");
        assertEquals(List.of("b"), values(call));
    }

    @Test
    void untilEndStopsAtTheInitialHighWatermark() {
        append("a", "b");
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true).setUntilEnd(true));
        assertEquals(List.of(), values(call));
        confirm();
        assertEquals(List.of("a", "b"), values(call));
        assertTrue(call.isCompleted());
    }

    @Test
    void emptyPartitionEndsAtOnce() {
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true).setUntilEnd(true));
        confirm();
        assertTrue(call.isCompleted());
        assertEquals(List.of(), call.responses());
    }

    @Test
    void idleStreamSendsKeepAlives() {
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true));
        world.clock.advanceMs(4_999);
        world.group.tick(world.clock);
        assertEquals(0, call.responses().size());
        world.clock.advanceMs(1);
        world.group.tick(world.clock);
        assertEquals(1, call.responses().size());
        assertEquals(0, call.responses().getFirst().getData().getHighWatermark());
        append("a");
        assertEquals(List.of("a"), values(call));
    }

    @Test
    void slowReaderAppliesBackpressure() {
        for (int i = 0; i < 40; i++) {
            append("x".repeat(500_000));
        }
        RecordedCall<SubscribeRequest, SubscribeResponse> call = new RecordedCall<>(true);
        FetchServiceGrpc.newStub(rpc.channel)
                .subscribe(request().setEarliest(true).build(), call);
        world.group.run();
        // Whatever the broker has sent by now comes at once; nothing new is read, because the loop does not run.
        call.request(1_000);
        int sentAhead = values(call).size();
        assertTrue(sentAhead < 10, "the broker had sent " + sentAhead + " records ahead of its reader");
        for (int i = 0; i < 200 && values(call).size() < 40; i++) {
            world.group.run();
        }
        assertEquals(40, values(call).size());
    }

    @Test
    void lostLeadershipEndsTheStreamWithTheNewLeader() {
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true));
        world.group.follow(2, 3);
        StatusRuntimeException error = call.error(Status.Code.FAILED_PRECONDITION, "NOT_LEADER");
        Metadata trailers = error.getTrailers();
        assertEquals("3@broker3:9092;epoch=2", trailers.get(GrpcErrors.LEADER_TRAILER));
    }

    @Test
    void subscriptionFailsIfItCannotBeServed() {
        rpc.routes.put(GrpcFixture.id("logs", 0), GrpcFixture.known(10, new LeaderAndEpoch(2, 5)));
        SubscribeRequest.Builder elsewhere =
                request().setTarget(GrpcFixture.TARGET.toBuilder().setTopic("logs"));
        subscribe(elsewhere).error(Status.Code.UNAVAILABLE, "NO_LEADER");
        subscribe(request().setTarget(GrpcFixture.TARGET.toBuilder().setTopic("../x")))
                .error(Status.Code.INVALID_ARGUMENT, "INVALID_NAME");
        subscribe(request().setClusterId("another")).error(Status.Code.FAILED_PRECONDITION, "WRONG_CLUSTER");
        subscribe(request().setFormatValue(9)).error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
    }

    @Test
    void cancelledSubscriptionLeavesNothingBehind() {
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true));
        call.cancel();
        append("a");
        assertEquals(List.of(), values(call));
        assertFalse(world.group.hasWork());
    }

    @Test
    void encodedBatchesArePushedWhole() {
        append("a");
        RecordedCall<SubscribeRequest, SubscribeResponse> call =
                subscribe(request().setEarliest(true).setFormat(RecordFormat.RECORD_FORMAT_ENCODED));
        assertEquals(1, call.responses().getFirst().getData().getEncodedBatchesCount());
    }

    private void append(String... values) {
        for (String value : values) {
            world.produce(Batches.plain(value), Acks.NONE);
        }
        world.group.commitAll();
    }

    /** Passes pending read barriers by having a quorum acknowledge a new heartbeat. */
    private void confirm() {
        world.group.tick(world.clock);
        world.group.acknowledgeHeartbeat();
        world.group.tick(world.clock);
    }

    private RecordedCall<SubscribeRequest, SubscribeResponse> subscribe(SubscribeRequest.Builder request) {
        RecordedCall<SubscribeRequest, SubscribeResponse> call = new RecordedCall<>();
        FetchServiceGrpc.newStub(rpc.channel).subscribe(request.build(), call);
        world.group.run();
        return call;
    }

    private static SubscribeRequest.Builder request() {
        return SubscribeRequest.newBuilder().setTarget(GrpcFixture.TARGET);
    }

    private static List<String> values(RecordedCall<SubscribeRequest, SubscribeResponse> call) {
        return call.responses().stream()
                .flatMap(response -> response.getData().getRecords().getRecordsList().stream())
                .map(record -> record.getValue().toStringUtf8())
                .toList();
    }

    private static GrpcFixture newFixture() {
        try {
            return new GrpcFixture();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
