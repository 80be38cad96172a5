package dev.balsa.broker.fault;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PauseInterceptorTest {
    private final List<String> events = new ArrayList<>();

    @Test
    void failingHandlerEndsOnlyItsOwnCall() {
        try (ActiveFaults faults = new ActiveFaults(System::nanoTime, new Random(1), () -> {})) {
            PauseInterceptor interceptor = new PauseInterceptor(faults, "exempt");
            var _ = faults.inject(new Fault.Pause(), ActiveFaults.MAX_LEASE_MS);
            for (int i = 0; i < 2; i++) {
                ServerCall.Listener<InitProducerRequest> listener =
                        interceptor.interceptCall(new Call<>(), new Metadata(), (_, _) -> new FailingHandler());
                listener.onMessage(InitProducerRequest.getDefaultInstance());
                listener.onHalfClose();
                listener.onCancel();
            }
            assertEquals(List.of(), events);
            assertEquals(1, faults.heal(Set.of()).size());
            assertEquals(List.of("CANCELLED", "cleanup", "CANCELLED", "cleanup"), events);
        }
    }

    @Test
    void resumedCallKeepsItsContextAndRequest() throws IOException {
        Context.Key<String> owner = Context.key("owner");
        try (ActiveFaults faults = new ActiveFaults(System::nanoTime, new Random(1), () -> {})) {
            PauseInterceptor interceptor = new PauseInterceptor(faults, "exempt");
            var _ = faults.inject(new Fault.Pause(), ActiveFaults.MAX_LEASE_MS);
            ServerCall.Listener<InputStream> handler = new ServerCall.Listener<>() {
                @Override
                public void onMessage(InputStream request) {
                    events.add(owner.get() + " " + assertDoesNotThrow(() -> request.read()));
                }
            };
            try (InputStream request = new BufferedInputStream(new ByteArrayInputStream(new byte[] {7}))) {
                Context.current()
                        .withValue(owner, "client")
                        .run(() -> interceptor
                                .interceptCall(new Call<InputStream>(), new Metadata(), (_, _) -> handler)
                                .onMessage(request));
            }
            Context.current().withValue(owner, "healer").run(() -> faults.heal(Set.of()));
            assertEquals(List.of("client 7"), events);
        }
    }

    private final class FailingHandler extends ServerCall.Listener<InitProducerRequest> {
        @Override
        public void onMessage(InitProducerRequest message) {
            throw Status.CANCELLED.asRuntimeException();
        }

        @Override
        public void onHalfClose() {
            events.add("served");
        }

        @Override
        public void onCancel() {
            events.add("cleanup");
        }
    }

    private final class Call<Q> extends ServerCall<Q, InitProducerResponse> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(InitProducerResponse message) {}

        @Override
        public void close(Status status, Metadata trailers) {
            events.add(status.getCode().name());
        }

        @Override
        public boolean isCancelled() {
            return true;
        }

        @Override
        @SuppressWarnings("unchecked") // The interceptor reads only the names.
        public MethodDescriptor<Q, InitProducerResponse> getMethodDescriptor() {
            return (MethodDescriptor<Q, InitProducerResponse>) ProduceServiceGrpc.getInitProducerMethod();
        }
    }
}
