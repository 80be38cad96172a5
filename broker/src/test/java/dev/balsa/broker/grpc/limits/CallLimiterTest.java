package dev.balsa.broker.grpc.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Open calls and their requests share one budget and release it when they close. */
class CallLimiterTest {
    private static final int CALL_BYTES = 8 << 10;

    private final ClientConnections connections =
            new ClientConnections(() -> 0, ClientMemory.of(0, 0, 5 * CALL_BYTES), 1 << 20);
    private final ArrayDeque<StreamObserver<GetMetadataResponse>> open = new ArrayDeque<>();
    private final Server server = serve();
    private final ManagedChannel channel =
            InProcessChannelBuilder.forName("calls").directExecutor().build();

    private Server serve() {
        MetadataServiceGrpc.MetadataServiceImplBase service = new MetadataServiceGrpc.MetadataServiceImplBase() {
            @Override
            public void getMetadata(GetMetadataRequest request, StreamObserver<GetMetadataResponse> client) {
                open.add(client);
            }
        };
        CallLimiter limiter = new CallLimiter(Set.of());
        try {
            return InProcessServerBuilder.forName("calls")
                    .directExecutor()
                    .addStreamTracerFactory(connections.tracers())
                    .addService(ServerInterceptors.intercept(RequestDecoder.bind(service.bindService()), limiter))
                    .build()
                    .start();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    /** The final status of one call. */
    private static final class Call implements StreamObserver<GetMetadataResponse> {
        private Status.@Nullable Code ended;

        @Override
        public void onNext(GetMetadataResponse response) {}

        @Override
        public void onError(Throwable thrown) {
            ended = Status.fromThrowable(thrown).getCode();
        }

        @Override
        public void onCompleted() {
            ended = Status.Code.OK;
        }
    }

    private Call call(int topicBytes) {
        Call call = new Call();
        MetadataServiceGrpc.newStub(channel)
                .getMetadata(
                        GetMetadataRequest.newBuilder()
                                .addTopics("x".repeat(topicBytes))
                                .build(),
                        call);
        return call;
    }

    @Test
    void excessCallsAreRejected() {
        List<Call> calls = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            calls.add(call(1));
        }
        assertEquals(3, open.size());
        assertNull(calls.get(2).ended);
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, calls.get(3).ended);
        open.remove().onCompleted();
        assertNull(call(1).ended);
    }

    @Test
    void requestsBeyondTheBudgetAreRejected() {
        call(CALL_BYTES / 3);
        assertEquals(1, open.size());
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, call(CALL_BYTES / 3).ended);
        assertEquals(1, open.size());
    }

    @Test
    void oversizedRequestIsNotRetriable() {
        assertEquals(Status.Code.INVALID_ARGUMENT, call(2 << 20).ended);
        assertEquals(0, connections.budgets().requests().usedBytes());
    }

    @Test
    void closedCallsReleaseTheirMemory() {
        call(300);
        call(600);
        assertEquals(2, open.size());
        open.remove().onCompleted();
        open.remove().onError(Status.ABORTED.asRuntimeException());
        assertEquals(0, connections.budgets().requests().usedBytes());
    }
}
