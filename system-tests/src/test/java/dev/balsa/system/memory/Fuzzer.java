package dev.balsa.system.memory;

import com.google.protobuf.Descriptors;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Sends generated requests over many connections, and records every outcome that a broker must never produce. */
final class Fuzzer implements AutoCloseable {
    private static final int CONNECTIONS = 16;
    private static final int MAX_CALLS = 256;
    /** Twice the longest time for which a broker works on a request. */
    private static final long HANG_SECONDS = 60;
    /** Calls that ask to wait are cancelled after this time. */
    private static final long TIMEOUT_MS = 200;

    private static final int SHOWN_BYTES = 120;

    /** Keeps only the start of a response. */
    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readNBytes(8 << 10);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private final List<MethodDescriptor<byte[], byte[]>> methods = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Semaphore permits = new Semaphore(MAX_CALLS);
    private final Random random;
    private final RequestGenerator generator;
    private final Map<Status.Code, Long> outcomes = new ConcurrentSkipListMap<>();
    private final Map<String, Long> slowestMs = new ConcurrentSkipListMap<>();
    private final Set<String> served = new ConcurrentSkipListSet<>();
    private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
    private long requests;

    /** The seed determines the requests, but not how the broker interleaves them. */
    Fuzzer(String address, List<MethodDescriptor<?, ?>> targets, long seed) {
        targets.forEach(method -> methods.add(method.toBuilder(BYTES, BYTES).build()));
        for (int i = 0; i < CONNECTIONS; i++) {
            channels.add(Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
                    .directExecutor()
                    .disableRetry()
                    .maxInboundMessageSize(Integer.MAX_VALUE)
                    .build());
        }
        long producerId = ProduceServiceGrpc.newBlockingStub(channels.getFirst())
                .initProducer(InitProducerRequest.getDefaultInstance())
                .getProducerId();
        random = new Random(seed);
        generator = new RequestGenerator(random, producerId);
    }

    /** Starts one call, waiting while too many are open. */
    void call() throws IOException, InterruptedException {
        MethodDescriptor<byte[], byte[]> method = methods.get(random.nextInt(methods.size()));
        Descriptors.Descriptor type = ((ProtoMethodDescriptorSupplier) method.getSchemaDescriptor())
                .getMethodDescriptor()
                .getInputType();
        boolean isOneMessage = method.getType().clientSendsOneMessage() && random.nextInt(200) > 0;
        boolean mayWait = method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING;
        List<byte[]> messages = new ArrayList<>();
        for (int count = isOneMessage ? 1 : random.nextInt(4); count > 0; count--) {
            messages.add(generator.next(type));
            mayWait |= generator.mayWait();
        }
        requests += messages.size();
        CallOptions options =
                random.nextInt(100) == 0 ? CallOptions.DEFAULT.withCompression("gzip") : CallOptions.DEFAULT;
        ManagedChannel channel = channels.get(random.nextInt(CONNECTIONS));
        boolean isAbandoned = random.nextInt(200) == 0;
        // gRPC frames several messages correctly only if it flushes each, which it does not for a unary method.
        MethodDescriptor<byte[], byte[]> flushing = isOneMessage
                ? method
                : method.toBuilder()
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .build();
        permits.acquire();
        ClientCall<byte[], byte[]> call =
                channel.newCall(flushing, options.withDeadlineAfter(HANG_SECONDS, TimeUnit.SECONDS));
        call.start(new Outcome(method.getFullMethodName(), messages), new Metadata());
        call.request(Integer.MAX_VALUE);
        messages.forEach(call::sendMessage);
        call.halfClose();
        if (mayWait || isAbandoned) {
            timer.schedule(() -> call.cancel("abandoned", null), isAbandoned ? 1 : TIMEOUT_MS, TimeUnit.MILLISECONDS);
        }
    }

    private final class Outcome extends ClientCall.Listener<byte[]> {
        private final String method;
        private final List<String> shown;
        private final long startNanos = System.nanoTime();

        Outcome(String method, List<byte[]> messages) {
            this.method = method;
            this.shown = messages.stream()
                    .map(bytes -> HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, SHOWN_BYTES)))
                    .toList();
        }

        @Override
        public void onMessage(byte[] response) {
            served.add(method);
            // The reason field of a PartitionError.
            if (new String(response, StandardCharsets.ISO_8859_1).contains("\022\010INTERNAL")) {
                violations.add(method + " returned an INTERNAL error for a partition; requests: " + shown);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            outcomes.merge(status.getCode(), 1L, Long::sum);
            slowestMs.merge(
                    method.substring(method.indexOf('/') + 1),
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos),
                    Math::max);
            boolean isViolation = switch (status.getCode()) {
                case INTERNAL, UNKNOWN, DATA_LOSS -> true;
                // Without a reason, the broker did not respond or dropped the connection.
                case DEADLINE_EXCEEDED, UNAVAILABLE, UNIMPLEMENTED -> !trailers.containsKey(GrpcErrors.REASON_TRAILER);
                default -> false;
            };
            if (isViolation) {
                violations.add(method + " ended with " + status.getCode() + ": " + status.getDescription()
                        + "; requests: " + shown);
            }
            permits.release();
        }
    }

    /** Waits for all open calls. */
    void finish() throws InterruptedException {
        permits.acquire(MAX_CALLS);
        permits.release(MAX_CALLS);
    }

    long requests() {
        return requests;
    }

    /** The number of calls by status. */
    Map<Status.Code, Long> outcomes() {
        return outcomes;
    }

    /** The longest call by method. */
    Map<String, Long> slowestMs() {
        return slowestMs;
    }

    /** The methods that have sent a response. */
    Set<String> served() {
        return served;
    }

    /** Returns the first few. */
    List<String> violations() {
        return violations.stream().limit(5).toList();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
