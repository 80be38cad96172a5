package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.security.ClientIdentity;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ForwarderTest implements PeerCalls {
    private static final DeleteTopicRequest REQUEST =
            DeleteTopicRequest.newBuilder().setName("orders").build();
    private static final DeleteTopicRequest FORWARDED =
            REQUEST.toBuilder().setNoForward(true).build();
    private static final Failure REDIRECT =
            Failure.of(ErrorReason.NOT_LEADER, "redirect").withLeader(new LeaderAndEpoch(2, 1));

    private final Forwarder forwarder = new Forwarder(this);
    private final TestContext client = new TestContext();
    private final List<Object> requests = new ArrayList<>();
    private final List<CompletableFuture<?>> responses = new ArrayList<>();

    @Test
    void requestTravelsOneHop() {
        assertNotForwarded(REDIRECT, FORWARDED);
        assertFalse(follow(REDIRECT, REQUEST).isDone());
        assertEquals(List.of(FORWARDED), requests);
    }

    @Test
    void requestThatAReplicaHasProcessedIsNotForwarded() {
        var response = forwarder.followRedirect(
                REDIRECT.toException(), TopicServiceGrpc.getDeleteTopicMethod(), REQUEST, client, 1);
        assertEquals(REDIRECT, Futures.failure(response.exceptionNow()));
    }

    @Test
    void forwardedRequestEndsWithItsClient() {
        assertFalse(follow(REDIRECT, REQUEST).isDone());
        client.cancel();
        assertTrue(responses.getFirst().isCancelled());
    }

    @Test
    void partitionErrorSurvivesTheHop() {
        Failure failure = REDIRECT.withRetryAfterMs(7).with("key", "value");
        for (Failure sent : List.of(failure, failure.withOutcomeUnknown())) {
            assertEquals(new Result.Failed<>(sent), CommonMessages.toResult(CommonMessages.toPartitionError(sent)));
        }
    }

    private void assertNotForwarded(Failure failure, DeleteTopicRequest request) {
        assertEquals(failure, Futures.failure(follow(failure, request).exceptionNow()));
    }

    private CompletableFuture<?> follow(Failure failure, DeleteTopicRequest request) {
        return forwarder.followRedirect(
                new RedirectException(failure), TopicServiceGrpc.getDeleteTopicMethod(), request, client, 1);
    }

    @Override
    public PeerCalls onBehalfOf(ClientIdentity caller) {
        assertSame(client, caller);
        return this;
    }

    @Override
    public <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        CompletableFuture<R> response = new CompletableFuture<>();
        requests.add(request);
        responses.add(response);
        return response;
    }
}
