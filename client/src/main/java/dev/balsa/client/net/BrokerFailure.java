package dev.balsa.client.net;

import dev.balsa.client.AuthenticationException;
import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.ClusterAuthorizationException;
import dev.balsa.client.GroupAuthorizationException;
import dev.balsa.client.GroupIdNotFoundException;
import dev.balsa.client.GroupNotEmptyException;
import dev.balsa.client.InvalidConfigurationException;
import dev.balsa.client.InvalidPartitionsException;
import dev.balsa.client.InvalidRecordException;
import dev.balsa.client.InvalidReplicationFactorException;
import dev.balsa.client.InvalidTimestampException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.InvalidTxnStateException;
import dev.balsa.client.InvalidTxnTimeoutException;
import dev.balsa.client.OutOfOrderSequenceException;
import dev.balsa.client.ProducerFencedException;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.RetriableException;
import dev.balsa.client.TopicAuthorizationException;
import dev.balsa.client.TopicExistsException;
import dev.balsa.client.TransactionAbortedException;
import dev.balsa.client.TransactionalIdAuthorizationException;
import dev.balsa.client.TransactionalIdNotFoundException;
import dev.balsa.client.UnknownTopicOrPartitionException;
import dev.balsa.client.UnsupportedVersionException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.tls.HandshakeErrors;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Reason;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A broker or transport error.
 *
 * @param reason {@code REASON_UNSPECIFIED} for transport errors
 * @param definitelyNotWritten true only if the broker guarantees that nothing was written
 * @param hint the leader to retry against, or null
 * @param retryAfterMs the suggested backoff, or 0
 */
public record BrokerFailure(
        Reason reason,
        Status.Code code,
        String message,
        boolean definitelyNotWritten,
        @Nullable Leader hint,
        long retryAfterMs) {
    static final Metadata.Key<String> REASON_TRAILER =
            Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER);
    static final Metadata.Key<String> LEADER_TRAILER =
            Metadata.Key.of("balsa-leader", Metadata.ASCII_STRING_MARSHALLER);

    private static final Pattern LEADER = Pattern.compile("(\\d{1,9})@(\\S{1,255});epoch=(\\d{1,9})");
    private static final String REASON_PREFIX = "REASON_";
    private static final long MAX_RETRY_AFTER_MS = 60_000;

    /** Converts a per-partition error. */
    public static BrokerFailure of(PartitionError error) {
        Status.Code code = Status.fromCodeValue(error.getCode()).getCode();
        return new BrokerFailure(
                reason(error.getReason()),
                code,
                error.getMessage(),
                error.getDefinitelyNotWritten(),
                hint(error.getLeader()),
                Math.max(0, Math.min(MAX_RETRY_AFTER_MS, error.getRetryAfterMs())));
    }

    /** Converts the error that ended a call or stream. */
    public static BrokerFailure of(Throwable error) {
        Status status = Status.fromThrowable(error);
        String handshake = HandshakeErrors.describe(status.getCause());
        if (handshake != null) {
            return new BrokerFailure(
                    Reason.REASON_TLS_HANDSHAKE_FAILED,
                    Status.Code.UNAUTHENTICATED,
                    handshake + "; check security.protocol, the trusted CAs and the broker's address",
                    false,
                    null,
                    0);
        }
        Metadata trailers = Status.trailersFromThrowable(error);
        String reason = trailers == null ? null : trailers.get(REASON_TRAILER);
        String leader = trailers == null ? null : trailers.get(LEADER_TRAILER);
        String description = status.getDescription();
        return new BrokerFailure(
                reason(reason == null ? "" : reason),
                status.getCode(),
                description == null ? status.getCode().toString() : description,
                false,
                leader == null ? null : parseLeader(leader),
                0);
    }

    /** Creates a client-side failure. */
    public static BrokerFailure ofClient(Status.Code code, String message) {
        return new BrokerFailure(Reason.REASON_UNSPECIFIED, code, message, false, null, 0);
    }

    private static Reason reason(String name) {
        if (name.isEmpty()) {
            return Reason.REASON_UNSPECIFIED;
        }
        try {
            return Reason.valueOf(REASON_PREFIX + name);
        } catch (IllegalArgumentException e) {
            // An unknown reason from a newer broker: fall back to the gRPC status code.
            return Reason.UNRECOGNIZED;
        }
    }

    private static @Nullable Leader hint(LeaderHint hint) {
        return hint.getLeaderId() < 0 || hint.getEndpoint().isEmpty()
                ? null
                : new Leader(hint.getLeaderId(), hint.getEndpoint(), hint.getLeaderEpoch());
    }

    private static @Nullable Leader parseLeader(String text) {
        Matcher matcher = LEADER.matcher(text);
        return matcher.matches()
                ? new Leader(Integer.parseInt(matcher.group(1)), matcher.group(2), Integer.parseInt(matcher.group(3)))
                : null;
    }

    /** Returns whether the failure came from the transport rather than a broker. */
    public boolean isTransport() {
        return reason == Reason.REASON_UNSPECIFIED;
    }

    public boolean isConnectionLoss() {
        return isTransport() && code == Status.Code.UNAVAILABLE;
    }

    /** Returns whether the request found no working leader in time, so that another route may help. */
    public boolean isUnavailable() {
        return switch (reason) {
            case REASON_NOT_LEADER, REASON_NOT_COORDINATOR -> true;
            case REASON_UNSTABLE_OFFSET, REASON_OBJECT_STORE_UNAVAILABLE -> false;
            default -> code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
        };
    }

    /** Returns whether the client and the broker failed to establish each other's identity. */
    public boolean isAuthentication() {
        return code == Status.Code.UNAUTHENTICATED;
    }

    /** A rejected certificate may have been replaced on disk, which only a new connection picks up. */
    public boolean needsNewConnection() {
        return isConnectionLoss() || isAuthentication();
    }

    /** Returns whether a retry may succeed, possibly on another broker. The producer applies additional rules. */
    public boolean isRetriable() {
        return switch (reason) {
            // New topics propagate to brokers asynchronously.
            case REASON_UNKNOWN_TOPIC, REASON_UNKNOWN_PARTITION -> true;
            // The batch was corrupted in transit.
            case REASON_CORRUPT_BATCH -> true;
            // A broker with a failed disk shuts down, and another takes over.
            case REASON_INTERNAL -> true;
            default -> knownReason().map(ErrorReason::isRetriable).orElseGet(() -> isRetriable(code));
        };
    }

    private static boolean isRetriable(Status.Code code) {
        return switch (code) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, ABORTED, RESOURCE_EXHAUSTED, INTERNAL, UNKNOWN, OK -> true;
            case INVALID_ARGUMENT,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    PERMISSION_DENIED,
                    FAILED_PRECONDITION,
                    OUT_OF_RANGE,
                    UNIMPLEMENTED,
                    DATA_LOSS,
                    UNAUTHENTICATED -> false;
        };
    }

    /** Returns whether the reason alone guarantees that the request had no effect. An unknown reason does not. */
    public boolean hasDefiniteReason() {
        return knownReason().map(ErrorReason::isDefinite).orElse(false);
    }

    private Optional<ErrorReason> knownReason() {
        return hasKnownReason() ? ErrorReason.named(reasonName()) : Optional.empty();
    }

    private boolean hasKnownReason() {
        return reason != Reason.REASON_UNSPECIFIED && reason != Reason.UNRECOGNIZED;
    }

    /** Returns the stable error code: the broker's reason, or else the gRPC status code. */
    public String reasonName() {
        return hasKnownReason() ? reason.name().substring(REASON_PREFIX.length()) : code.toString();
    }

    /** Returns the exception, of the type that Kafka's client throws for this error where one exists. */
    public BalsaException toException(boolean notWritten) {
        String name = reasonName();
        if (isAuthentication()) {
            return new AuthenticationException(name, message, notWritten);
        }
        return switch (reason) {
            case REASON_INVALID_NAME -> new InvalidTopicException(message, notWritten);
            case REASON_TOPIC_EXISTS -> new TopicExistsException(message, notWritten);
            case REASON_INVALID_PARTITIONS -> new InvalidPartitionsException(message, notWritten);
            case REASON_INVALID_REPLICATION_FACTOR, REASON_TOO_FEW_BROKERS ->
                new InvalidReplicationFactorException(name, message, notWritten);
            case REASON_INVALID_CONFIG -> new InvalidConfigurationException(message, notWritten);
            case REASON_INVALID_RECORD -> new InvalidRecordException(message, notWritten);
            case REASON_INVALID_TIMESTAMP -> new InvalidTimestampException(message, notWritten);
            case REASON_RECORD_TOO_LARGE -> new RecordTooLargeException(message, notWritten);
            case REASON_PRODUCER_FENCED -> new ProducerFencedException(message, notWritten);
            case REASON_TRANSACTION_ABORTED -> new TransactionAbortedException(message, notWritten);
            case REASON_INVALID_TRANSACTION_STATE -> new InvalidTxnStateException(message, notWritten);
            case REASON_INVALID_TRANSACTION_TIMEOUT -> new InvalidTxnTimeoutException(message, notWritten);
            case REASON_UNKNOWN_TRANSACTIONAL_ID -> new TransactionalIdNotFoundException(message, notWritten);
            case REASON_OUT_OF_ORDER_SEQUENCE, REASON_UNKNOWN_PRODUCER ->
                new OutOfOrderSequenceException(name, message, notWritten);
            case REASON_UNSUPPORTED_VERSION -> new UnsupportedVersionException(message, notWritten);
            case REASON_TOPIC_AUTHORIZATION_FAILED -> new TopicAuthorizationException(message, notWritten);
            case REASON_GROUP_AUTHORIZATION_FAILED -> new GroupAuthorizationException(message, notWritten);
            case REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED ->
                new TransactionalIdAuthorizationException(message, notWritten);
            case REASON_CLUSTER_AUTHORIZATION_FAILED -> new ClusterAuthorizationException(message, notWritten);
            case REASON_UNKNOWN_GROUP -> new GroupIdNotFoundException(message, notWritten);
            case REASON_GROUP_NOT_EMPTY -> new GroupNotEmptyException(message, notWritten);
            case REASON_UNKNOWN_TOPIC, REASON_UNKNOWN_PARTITION ->
                new UnknownTopicOrPartitionException(name, message, notWritten);
            case REASON_COMMIT_TIMEOUT -> new ClientTimeoutException(name, message, notWritten);
            default -> {
                if (!hasKnownReason() && code == Status.Code.DEADLINE_EXCEEDED) {
                    yield new ClientTimeoutException(name, message, notWritten);
                }
                yield isRetriable()
                        ? new RetriableException(name, message, notWritten, null)
                        : new BalsaException(name, message, false, notWritten, null);
            }
        };
    }
}
