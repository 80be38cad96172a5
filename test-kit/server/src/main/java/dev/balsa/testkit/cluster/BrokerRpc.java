package dev.balsa.testkit.cluster;

import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.PartitionError;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Blocking gRPC calls to the brokers of a test cluster, which request faults spare. Thread-safe. */
public final class BrokerRpc implements AutoCloseable {
    /** Marks the test kit's own requests. */
    public static final String CLIENT_ID = "balsa-test-kit";

    /** Long enough for several elections on a busy machine. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final long ATTEMPT_SECONDS = 12;
    /** A call may be forwarded to a paused broker, and should then be repeated after the election. */
    private static final long ATTEMPT_SECONDS_IF_PAUSED = 1;

    private static final int MAX_RESPONSE_BYTES = 2 * RecordBatch.MAX_BYTES;
    private static final Metadata.Key<String> REASON =
            Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER);

    /** A broker has rejected a call, or did not respond. */
    public static final class RpcException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final @Nullable ErrorReason reason;

        RpcException(String reason, String message) {
            super(message);
            this.reason = ErrorReason.named(reason).orElse(null);
        }

        public boolean is(ErrorReason expected) {
            return reason == expected;
        }

        public boolean isRetriable() {
            return reason == null || reason.isRetriable();
        }
    }

    private final Brokers brokers;
    private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final AtomicInteger preferred = new AtomicInteger();

    public BrokerRpc(Brokers brokers) {
        this.brokers = brokers;
    }

    /** Makes one attempt on one broker. */
    public <Q, R> R on(int broker, MethodDescriptor<Q, R> method, Q request) {
        ManagedChannel channel = channels.computeIfAbsent(broker, this::open);
        long seconds = brokers.idsIn(Brokers.State.PAUSED).isEmpty() ? ATTEMPT_SECONDS : ATTEMPT_SECONDS_IF_PAUSED;
        try {
            return ClientCalls.blockingUnaryCall(
                    channel, method, CallOptions.DEFAULT.withDeadlineAfter(seconds, TimeUnit.SECONDS), request);
        } catch (StatusRuntimeException e) {
            channel.resetConnectBackoff();
            Metadata trailers = e.getTrailers();
            String reason = trailers == null ? null : trailers.get(REASON);
            throw new RpcException(
                    Objects.requireNonNullElse(reason, ""),
                    reason == null
                            ? "broker " + broker + ": " + e.getMessage()
                            : "" + e.getStatus().getDescription());
        }
    }

    /** Like {@link #on}, but returns nothing after an error that a retry may cure. */
    public <Q, R> Optional<R> tryOn(int broker, MethodDescriptor<Q, R> method, Q request) {
        try {
            return Optional.of(on(broker, method, request));
        } catch (RpcException e) {
            if (e.isRetriable()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Calls the running brokers in turn until one succeeds. Throws {@link RpcException} for a definite error. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, _ -> PartitionError.getDefaultInstance());
    }

    /** @param errorIn returns the error within a response, or an empty one. Its topic must be known to exist. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Function<R, PartitionError> errorIn) {
        AtomicReference<String> last = new AtomicReference<>("no broker is running");
        return Polling.until(
                TIMEOUT,
                () -> attempt(method, request, errorIn, last::set),
                () -> Polling.timeout(
                        TIMEOUT,
                        method.getBareMethodName() + " still fails: " + last.get() + "; brokers "
                                + brokers.idsIn(Brokers.State.RUNNING) + " are running, so heal the cluster first"));
    }

    private <Q, R> Optional<R> attempt(
            MethodDescriptor<Q, R> method, Q request, Function<R, PartitionError> errorIn, Consumer<String> failed) {
        List<Integer> running = brokers.idsIn(Brokers.State.RUNNING);
        if (running.isEmpty()) {
            return Optional.empty();
        }
        RpcException failure;
        boolean mayBeStale = false;
        try {
            R response = on(running.get(Math.floorMod(preferred.get(), running.size())), method, request);
            PartitionError error = errorIn.apply(response);
            if (error.getReason().isEmpty()) {
                return Optional.of(response);
            }
            failure = new RpcException(error.getReason(), error.getMessage());
            mayBeStale = failure.is(ErrorReason.UNKNOWN_TOPIC) || failure.is(ErrorReason.UNKNOWN_PARTITION);
        } catch (RpcException e) {
            failure = e;
        }
        if (!failure.isRetriable() && !mayBeStale) {
            throw failure;
        }
        failed.accept(String.valueOf(failure.getMessage()));
        preferred.incrementAndGet();
        return Optional.empty();
    }

    /** Like {@link #call}, but returns nothing if the call fails for the given reason. */
    public <Q, R> Optional<R> callUnless(ErrorReason reason, MethodDescriptor<Q, R> method, Q request) {
        try {
            return Optional.of(call(method, request));
        } catch (RpcException e) {
            if (e.is(reason)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private ManagedChannel open(int broker) {
        Metadata headers = new Metadata();
        headers.put(GrpcChannels.CLIENT_ID, CLIENT_ID.getBytes(StandardCharsets.UTF_8));
        return GrpcChannels.builder(brokers.localGrpc(broker))
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .proxyDetector(_ -> null)
                .disableRetry()
                .build();
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
