package dev.balsa.broker.grpc;

import static dev.balsa.broker.grpc.PeerNetworkFixture.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.peer.PeerCallException;
import dev.balsa.broker.peer.PeerCallException.Kind;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.PingRequest;
import dev.balsa.proto.internal.v1.PingResponse;
import dev.balsa.proto.internal.v1.ReportServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GrpcPeerCallsTest {
    private static final MethodDescriptor<PingRequest, PingResponse> PING = ReportServiceGrpc.getPingMethod();
    private static final PingResponse PONG = PingResponse.getDefaultInstance();
    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PeerNetworkFixture network = new PeerNetworkFixture();
    private final List<PeerHandlers.Call> served = new ArrayList<>();
    private CompletableFuture<PingResponse> response = CompletableFuture.completedFuture(PONG);

    @AfterEach
    void close() {
        network.close();
    }

    @Test
    void brokerOfAnotherClusterRejectsTheCallBeforeItsHandler() throws IOException {
        network.start("other", 2, this::serve);
        network.start(CLUSTER, 3, this::serve);

        assertFails(ping(2), Kind.OTHER, ErrorReason.WRONG_CLUSTER, /* hadNoEffect= */ true);
        assertEquals(List.of(), served);
        assertEquals(PONG, ping(3).join());
    }

    @Test
    void callToThisBrokerDoesNotUseTheNetwork() {
        serve(network.local);
        network.addAddress(1);

        assertEquals(PONG, ping(1).resultNow());
        assertEquals(TIMEOUT_NANOS, served.getFirst().timeoutNanos());

        var redirect = new RedirectException(
                Failure.of(ErrorReason.NOT_LEADER, "redirect").withLeader(new LeaderAndEpoch(2, 1)));
        response = CompletableFuture.failedFuture(redirect);
        assertSame(redirect, ping(1).exceptionNow());
        assertEquals(List.of(), network.channels);
    }

    @Test
    void callThatNoHandlerHasReceivedHadNoEffect() throws IOException {
        network.start(CLUSTER, 3, _ -> {});

        assertFails(ping(2), Kind.UNAVAILABLE, ErrorReason.NO_LEADER, /* hadNoEffect= */ true);
        assertFails(ping(3), Kind.NOT_SERVED, ErrorReason.NO_LEADER, /* hadNoEffect= */ true);
    }

    @Test
    void outcomeIsUnknownWithoutAResponse() throws IOException {
        network.addAddress(2);
        network.start(CLUSTER, 3, this::serve);
        response = new CompletableFuture<>();

        assertFails(ping(2), Kind.UNAVAILABLE, ErrorReason.LEADERSHIP_LOST, /* hadNoEffect= */ false);
        assertFails(
                network.calls.call(3, PING, PingRequest.getDefaultInstance(), 1),
                Kind.TIMED_OUT,
                ErrorReason.COMMIT_TIMEOUT,
                /* hadNoEffect= */ false);
    }

    @Test
    void failureOfAHandlerKeepsItsReasonAndOutcome() throws IOException {
        network.start(CLUSTER, 2, this::serve);
        Failure invalid = Failures.invalid("scripted");

        response = Futures.failed(invalid);
        assertFails(ping(2), Kind.OTHER, ErrorReason.INVALID_REQUEST, /* hadNoEffect= */ true);
        response = Futures.failed(invalid.withOutcomeUnknown());
        assertFails(ping(2), Kind.OTHER, ErrorReason.INVALID_REQUEST, /* hadNoEffect= */ false);
        response = CompletableFuture.failedFuture(new IllegalStateException("scripted"));
        assertFails(ping(2), Kind.OTHER, ErrorReason.INTERNAL, /* hadNoEffect= */ false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void cancellationReachesTheHandler(int brokerId) throws IOException {
        serve(network.local);
        network.start(CLUSTER, 2, this::serve);
        response = new CompletableFuture<>();
        CompletableFuture<PingResponse> call = ping(brokerId);
        AtomicBoolean isNotified = new AtomicBoolean();
        served.getFirst().onCancel(() -> isNotified.set(true));
        assertFalse(isNotified.get());

        call.cancel(false);

        assertTrue(isNotified.get());
        assertTrue(served.getFirst().isCancelled());
        assertTrue(network.channels.stream().allMatch(ManagedChannel::isShutdown));
    }

    @Test
    void handlerOnTheDataPathSeesTheClientsPrincipal() throws IOException {
        List<Principal> principals = new ArrayList<>();
        network.start(
                CLUSTER,
                2,
                handlers -> handlers.addDataPath(
                        PING,
                        /* returnsRecords= */ false,
                        (call, _) -> {
                            principals.add(call.principal());
                            return response;
                        }));
        Principal client = new Principal("User:alice", 7, 1_234);

        network.calls
                .onBehalfOf(TestContext.forwarded(client))
                .call(2, PING, PingRequest.getDefaultInstance(), TIMEOUT_NANOS)
                .join();
        ping(2).join();

        assertEquals(List.of(client, Principal.ANONYMOUS), principals);
    }

    @Test
    void requestOnTheDataPathMayBeAsLargeAsABatch() throws IOException {
        network.start(
                CLUSTER, 2, handlers -> handlers.addDataPath(PING, /* returnsRecords= */ false, (_, _) -> response));
        var padding =
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFrom(new byte[(1 << 20) + 1]));
        PingRequest large = PingRequest.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(100, padding.build())
                        .build())
                .build();

        assertEquals(PONG, network.calls.call(2, PING, large, TIMEOUT_NANOS).join());
    }

    @Test
    void methodHasOneHandler() {
        serve(network.local);

        assertThrows(IllegalArgumentException.class, () -> serve(network.local));
    }

    private void serve(PeerHandlers handlers) {
        handlers.add(PING, (call, _) -> {
            served.add(call);
            return response;
        });
    }

    private CompletableFuture<PingResponse> ping(int brokerId) {
        return network.calls.call(brokerId, PING, PingRequest.getDefaultInstance(), TIMEOUT_NANOS);
    }

    private static void assertFails(CompletableFuture<?> call, Kind kind, ErrorReason reason, boolean hadNoEffect) {
        Throwable thrown = assertThrows(CompletionException.class, call::join);
        Failure failure = Futures.failure(thrown);
        assertEquals(reason, failure.reason());
        assertEquals(hadNoEffect, failure.definitelyNotWritten());
        assertEquals(kind, PeerCallException.kindOf(thrown));
    }
}
