package dev.balsa.system.memory;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.util.JsonFormat;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One gRPC connection that takes requests in protobuf's text format, and retries nothing. */
final class TextCalls implements AutoCloseable {
    /** All public methods, by names such as {@code FetchService/Fetch}. */
    static final Map<String, MethodDescriptor<?, ?>> METHODS = RequestFuzzTest.SERVICES.stream()
            .flatMap(service -> service.getMethods().stream())
            .collect(Collectors.toMap(
                    method -> method.getFullMethodName().replaceAll(".*\\.", ""),
                    method -> method,
                    (a, _) -> a,
                    TreeMap::new));

    private static final long DEADLINE_SECONDS = 120;

    private static final MethodDescriptor.Marshaller<byte[]> DISCARDING = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] request) {
            return new ByteArrayInputStream(request);
        }

        @Override
        public byte[] parse(InputStream response) {
            return new byte[0];
        }
    };

    /** @param reason empty if the broker has given none */
    record Outcome(Status.Code code, String reason, String message) {}

    private final ManagedChannel channel;

    TextCalls(String address) {
        this(address, null);
    }

    /** @param login the value of the {@code authorization} header, or null */
    TextCalls(String address, @Nullable String login) {
        var headers = new Metadata();
        if (login != null) {
            headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), login);
        }
        channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    static String each(int count, IntFunction<String> element) {
        return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(" ", " ", " "));
    }

    static MethodDescriptor<?, ?> method(String name) {
        return Objects.requireNonNull(METHODS.get(name), name);
    }

    static Message parse(String method, String text) {
        var marshaller =
                (MethodDescriptor.PrototypeMarshaller<?>) method(method).getRequestMarshaller();
        Message.Builder request =
                ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).newBuilderForType();
        try {
            TextFormat.merge(text, request);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(method, e);
        }
        return request.build();
    }

    static String json(String method, String text) {
        try {
            return JsonFormat.printer().omittingInsignificantWhitespace().print(parse(method, text));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(method, e);
        }
    }

    /** @throws io.grpc.StatusRuntimeException if the call fails */
    @SuppressWarnings("unchecked") // Both types are those of the method.
    Message call(String method, String text) {
        return ClientCalls.blockingUnaryCall(
                channel, (MethodDescriptor<Message, Message>) method(method), options(), parse(method, text));
    }

    /** Sends one request on a call of any type. A stream is ended after its first response. */
    CompletableFuture<Outcome> start(String method, byte[] request) {
        MethodDescriptor<byte[], byte[]> raw =
                method(method).toBuilder(DISCARDING, DISCARDING).build();
        ClientCall<byte[], byte[]> call = channel.newCall(raw, options());
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] response) {
                        if (!raw.getType().serverSendsOneMessage()) {
                            outcome.complete(new Outcome(Status.Code.OK, "", ""));
                            call.cancel("the first response suffices", null);
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        outcome.complete(new Outcome(
                                status.getCode(),
                                Objects.requireNonNullElse(trailers.get(GrpcErrors.REASON_TRAILER), ""),
                                Objects.requireNonNullElse(status.getDescription(), "")));
                    }
                },
                new Metadata());
        call.sendMessage(request);
        call.halfClose();
        call.request(2);
        return outcome;
    }

    private static CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
