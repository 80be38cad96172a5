package dev.balsa.broker.grpc.protocol;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.common.error.ErrorReason;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps the {@link Failure} of a call to a status with {@code google.rpc.ErrorInfo} and {@code RetryInfo} details, and
 * to two plain trailers for clients that cannot parse details. Also reads the errors of other brokers.
 */
public final class GrpcErrors {
    public static final Metadata.Key<String> REASON_TRAILER =
            Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER);

    /** {@code 2@host:port;epoch=7} */
    public static final Metadata.Key<String> LEADER_TRAILER =
            Metadata.Key.of("balsa-leader", Metadata.ASCII_STRING_MARSHALLER);

    static final String DEFINITE = "definitely_not_written";

    private static final String LEADER_ID = "leader_id";
    private static final String LEADER_EPOCH = "leader_epoch";
    private static final String DOMAIN = "balsa";

    /** A status travels twice in the trailers, once escaped, and clients accept 8 KiB of them. */
    private static final int MAX_MESSAGE_BYTES = 1_200;

    private static final int MAX_DETAIL_BYTES = 300;

    private static final Logger LOG = LoggerFactory.getLogger(GrpcErrors.class);

    private GrpcErrors() {}

    /** Maps the failure of a whole call. */
    public static StatusRuntimeException toException(Failure failure) {
        ErrorInfo.Builder info = ErrorInfo.newBuilder()
                .setReason(failure.reason().name())
                .setDomain(DOMAIN)
                .putMetadata(DEFINITE, Boolean.toString(failure.definitelyNotWritten()));
        failure.metadata().forEach((key, value) -> info.putMetadata(key, shorten(value, MAX_DETAIL_BYTES)));
        Metadata trailers = new Metadata();
        trailers.put(REASON_TRAILER, failure.reason().name());
        LeaderAndEpoch leader = failure.leader();
        if (leader != null && leader.isKnown()) {
            info.putMetadata(LEADER_ID, Integer.toString(leader.leaderId()))
                    .putMetadata(LEADER_EPOCH, Integer.toString(leader.leaderEpoch()));
        }
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(failure.reason().code().value())
                .setMessage(shorten(failure.message(), MAX_MESSAGE_BYTES))
                .addDetails(Any.pack(info.build()));
        if (failure.retryAfterMs() > 0) {
            status.addDetails(Any.pack(RetryInfo.newBuilder()
                    .setRetryDelay(com.google.protobuf.Duration.newBuilder()
                            .setSeconds(failure.retryAfterMs() / 1000)
                            .setNanos((int) (failure.retryAfterMs() % 1000) * 1_000_000))
                    .build()));
        }
        return StatusProto.toStatusRuntimeException(status.build(), trailers);
    }

    /**
     * Adds the leader's address to the trailers of an error that names a leader.
     *
     * @param endpoints returns a broker's host:port for this client, or an empty string
     */
    public static void addLeaderEndpoint(Status status, Metadata trailers, IntFunction<String> endpoints) {
        ErrorInfo info = trailers.containsKey(REASON_TRAILER) ? errorInfo(status.asException(trailers)) : null;
        if (info == null || !info.containsMetadata(LEADER_ID)) {
            return;
        }
        int leaderId = Integer.parseInt(info.getMetadataOrThrow(LEADER_ID));
        String endpoint = endpoints.apply(leaderId);
        trailers.discardAll(LEADER_TRAILER);
        trailers.put(LEADER_TRAILER, leaderId + "@" + endpoint + ";epoch=" + info.getMetadataOrThrow(LEADER_EPOCH));
        Any located = Any.pack(
                info.toBuilder().putMetadata("leader_endpoint", endpoint).build());
        // Replaces the details in the trailers that it is given.
        var _ = StatusProto.toStatusRuntimeException(
                StatusProto.fromStatusAndTrailers(status, trailers).toBuilder()
                        .setDetails(0, located)
                        .build(),
                trailers);
    }

    /** Shortens a description that would exceed the client's limit for trailers, which breaks its connection. */
    public static Status shorten(Status status) {
        String description = status.getDescription();
        return description == null ? status : status.withDescription(shorten(description, MAX_MESSAGE_BYTES));
    }

    private static String shorten(String text, int maxBytes) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return bytes.length <= maxBytes ? text : new String(bytes, 0, maxBytes, StandardCharsets.UTF_8) + "...";
    }

    /** Maps an exception from a handler. An unexpected one is logged and becomes {@code INTERNAL}. */
    public static StatusRuntimeException toException(Throwable thrown) {
        return switch (Futures.cause(thrown)) {
            case StatusRuntimeException status -> status;
            case CancellationException _ -> Status.CANCELLED.asRuntimeException();
            default -> toException(Futures.failure(thrown));
        };
    }

    /** Ends a call in an interceptor, and returns the listener that ignores the call's events. */
    public static <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call, Failure failure) {
        StatusRuntimeException rejection = toException(failure);
        call.close(rejection.getStatus(), Objects.requireNonNull(rejection.getTrailers()));
        return new ServerCall.Listener<>() {};
    }

    /** Maps a failed call to another broker. The outcome of a write is unknown unless that broker reported it. */
    public static Failure ofForwarded(Throwable thrown, int brokerId) {
        Status status = Status.fromThrowable(thrown);
        ErrorInfo info = errorInfo(thrown);
        ErrorReason reason =
                info == null ? null : ErrorReason.named(info.getReason()).orElse(null);
        if (info != null && reason != null) {
            boolean definite =
                    Boolean.parseBoolean(info.getMetadataOrDefault(DEFINITE, "false")) && reason.isDefinite();
            String message = status.getDescription() == null ? "no message" : status.getDescription();
            Failure failure = Failure.of(reason, "broker " + brokerId + ": " + message);
            return definite ? failure : failure.withOutcomeUnknown();
        }
        return switch (status.getCode()) {
            case DEADLINE_EXCEEDED ->
                Failure.of(
                        ErrorReason.COMMIT_TIMEOUT,
                        "broker " + brokerId + " did not respond in time; the outcome is unknown");
            // grpc-netty reports a write to a channel that has just closed as UNKNOWN.
            case UNAVAILABLE, CANCELLED, UNKNOWN ->
                Failure.of(
                        ErrorReason.LEADERSHIP_LOST,
                        "the connection to broker " + brokerId + " failed; the outcome is unknown");
            // A starting broker serves only discovery on its peer listener.
            case UNIMPLEMENTED ->
                Failure.of(ErrorReason.NO_LEADER, "broker " + brokerId + " is still starting; wait for it");
            default ->
                Failure.of(
                        ErrorReason.INTERNAL,
                        "broker " + brokerId + " failed the forwarded request with " + status.getCode()
                                + "; the outcome is unknown");
        };
    }

    /** Returns the details of a status exception, or null if it has none. */
    public static @Nullable ErrorInfo errorInfo(Throwable thrown) {
        boolean hasStatus = thrown instanceof StatusRuntimeException || thrown instanceof StatusException;
        com.google.rpc.Status status = hasStatus ? StatusProto.fromThrowable(thrown) : null;
        if (status == null) {
            return null;
        }
        for (Any detail : status.getDetailsList()) {
            if (detail.is(ErrorInfo.class)) {
                try {
                    return detail.unpack(ErrorInfo.class);
                } catch (com.google.protobuf.InvalidProtocolBufferException e) {
                    LOG.warn("Cannot parse the error details from another broker", e);
                }
            }
        }
        return null;
    }
}
