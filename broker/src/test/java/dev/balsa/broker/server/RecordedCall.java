package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.proto.v1.PartitionError;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A gRPC call of any type, with everything that it has received. */
final class RecordedCall<Q, R> {
    private static final long TIMEOUT_SECONDS = 90;

    private final MethodDescriptor<Q, R> method;
    private final ClientCall<Q, R> call;
    private final List<R> responses = new CopyOnWriteArrayList<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private volatile String description = "";
    private volatile Consumer<R> listener = _ -> {};

    RecordedCall(Channel channel, MethodDescriptor<Q, R> method, Metadata headers) {
        this.method = method;
        call = channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        responses.add(response);
                        listener.accept(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        description = String.valueOf(status.getDescription());
                        end.complete(
                                status.isOk()
                                        ? ""
                                        : Objects.requireNonNullElse(
                                                trailers.get(GrpcErrors.REASON_TRAILER), status.toString()));
                    }
                },
                headers);
        call.request(Integer.MAX_VALUE);
    }

    void onResponse(Consumer<R> next) {
        listener = next;
    }

    /** @param request in protobuf's text format */
    synchronized void send(String request) {
        call.sendMessage(AuthorizedCluster.request(method, request));
    }

    synchronized void halfClose() {
        call.halfClose();
    }

    synchronized void cancel() {
        call.cancel("the test is over", null);
    }

    boolean isOpen() {
        return !end.isDone();
    }

    List<R> received() {
        return responses;
    }

    /** Waits for the end of the call, and returns its only response. */
    R response() {
        assertEquals("", end.join(), () -> description);
        return responses.getFirst();
    }

    /** Waits for the end of the call, and returns the reasons of its status and of all errors inside its responses. */
    Set<String> errors() {
        Set<String> reasons = new TreeSet<>(end.join().isEmpty() ? Set.of() : Set.of(end.join()));
        responses.forEach(response -> collectErrors(response, reasons));
        return reasons;
    }

    /** Waits for the end of the call, and returns its responses and its error message. */
    String text() {
        end.join();
        return responses + description;
    }

    private static void collectErrors(Object value, Set<String> reasons) {
        if (value instanceof PartitionError error) {
            reasons.add(error.getReason());
        } else if (value instanceof Message message) {
            message.getAllFields().values().forEach(field -> collectErrors(field, reasons));
        } else if (value instanceof List<?> list) {
            list.forEach(element -> collectErrors(element, reasons));
        }
    }
}
