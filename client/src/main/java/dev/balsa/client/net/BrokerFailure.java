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
import dev.balsa.common.tls.HandshakeErrors;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Reason;
import io.grpc.Metadata;
import io.grpc.Status;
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
            case REASON_NOT_LEADER,
                    REASON_NOT_COORDINATOR,
                    REASON_NO_LEADER,
                    REASON_SHUTTING_DOWN,
                    REASON_STALE_LEADER_EPOCH,
                    REASON_QUORUM_LOST,
                    REASON_COMMIT_TIMEOUT,
                    REASON_LEADERSHIP_LOST,
                    REASON_STREAM_PARTITION_FAILED,
                    REASON_THROTTLED,
                    REASON_AUTHENTICATION_UNAVAILABLE,
                    REASON_DISK_FULL,
                    REASON_UNSTABLE_OFFSET,
                    // New topics propagate to brokers asynchronously.
                    REASON_UNKNOWN_TOPIC,
                    REASON_UNKNOWN_PARTITION,
                    // The batch was corrupted in transit.
                    REASON_CORRUPT_BATCH,
                    // A broker with a failed disk shuts down, and another takes over.
                    REASON_INTERNAL -> true;
            case REASON_TOPIC_EXISTS,
                    REASON_INVALID_NAME,
                    REASON_INVALID_PARTITIONS,
                    REASON_INVALID_REPLICATION_FACTOR,
                    REASON_TOO_FEW_BROKERS,
                    REASON_INVALID_CONFIG,
                    REASON_UNKNOWN_BROKER,
                    REASON_QUORUM_AT_RISK,
                    REASON_OFFSET_OUT_OF_RANGE,
                    REASON_RECORD_TOO_LARGE,
                    REASON_INVALID_RECORD,
                    REASON_INVALID_TIMESTAMP,
                    REASON_POLICY_VIOLATION,
                    REASON_INVALID_REQUEST,
                    REASON_OUT_OF_ORDER_SEQUENCE,
                    REASON_PRODUCER_FENCED,
                    REASON_UNKNOWN_PRODUCER,
                    REASON_UNSUPPORTED_VERSION,
                    REASON_WRONG_CLUSTER,
                    REASON_FAULT_INJECTION_OFF,
                    REASON_CREDENTIALS_MISSING,
                    REASON_CREDENTIALS_EXPIRED,
                    REASON_TOO_MANY_FAILED_LOGINS,
                    REASON_TLS_REQUIRED,
                    REASON_TLS_HANDSHAKE_FAILED,
                    REASON_CREDENTIALS_INVALID,
                    REASON_TOPIC_AUTHORIZATION_FAILED,
                    REASON_GROUP_AUTHORIZATION_FAILED,
                    REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                    REASON_CLUSTER_AUTHORIZATION_FAILED,
                    REASON_UNKNOWN_USER,
                    REASON_INVALID_GROUP_ID,
                    REASON_UNKNOWN_GROUP,
                    REASON_UNKNOWN_MEMBER,
                    REASON_FENCED_MEMBER_EPOCH,
                    REASON_STALE_MEMBER_EPOCH,
                    REASON_FENCED_INSTANCE_ID,
                    REASON_PARTITION_NOT_OWNED,
                    REASON_GROUP_FULL,
                    REASON_GROUP_NOT_EMPTY,
                    REASON_INVALID_SESSION_TIMEOUT,
                    REASON_UNSUPPORTED_ASSIGNOR,
                    REASON_REBALANCE_IN_PROGRESS,
                    REASON_ILLEGAL_GENERATION,
                    REASON_INCONSISTENT_GROUP_PROTOCOL,
                    REASON_INVALID_PATTERN,
                    REASON_OFFSET_METADATA_TOO_LARGE,
                    REASON_GROUP_SUBSCRIBED_TO_TOPIC,
                    REASON_INVALID_TRANSACTIONAL_ID,
                    REASON_UNKNOWN_TRANSACTIONAL_ID,
                    REASON_INVALID_TRANSACTION_TIMEOUT,
                    REASON_TRANSACTION_ABORTED,
                    REASON_INVALID_TRANSACTION_STATE,
                    REASON_TRANSACTION_TOO_LARGE,
                    REASON_OFFSET_MISMATCH,
                    REASON_SEQUENCE_REUSED -> false;
            case REASON_UNSPECIFIED, UNRECOGNIZED -> isRetriable(code);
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

    /** Returns the stable error code: the broker's reason, or else the gRPC status code. */
    public String reasonName() {
        boolean isNamed = reason != Reason.REASON_UNSPECIFIED && reason != Reason.UNRECOGNIZED;
        return isNamed ? reason.name().substring(REASON_PREFIX.length()) : code.toString();
    }

    /** Returns the exception, of the type that Kafka's client throws for this error where one exists. */
    public BalsaException toException(boolean notWritten) {
        String name = reasonName();
        if (isAuthentication()) {
            return new AuthenticationException(name, message, notWritten);
        }
        return switch (name) {
            case "INVALID_NAME" -> new InvalidTopicException(message, notWritten);
            case "TOPIC_EXISTS" -> new TopicExistsException(message, notWritten);
            case "INVALID_PARTITIONS" -> new InvalidPartitionsException(message, notWritten);
            case "INVALID_REPLICATION_FACTOR", "TOO_FEW_BROKERS" ->
                new InvalidReplicationFactorException(name, message, notWritten);
            case "INVALID_CONFIG" -> new InvalidConfigurationException(message, notWritten);
            case "INVALID_RECORD" -> new InvalidRecordException(message, notWritten);
            case "INVALID_TIMESTAMP" -> new InvalidTimestampException(message, notWritten);
            case "RECORD_TOO_LARGE" -> new RecordTooLargeException(message, notWritten);
            case "PRODUCER_FENCED" -> new ProducerFencedException(message, notWritten);
            case "TRANSACTION_ABORTED" -> new TransactionAbortedException(message, notWritten);
            case "INVALID_TRANSACTION_STATE" -> new InvalidTxnStateException(message, notWritten);
            case "INVALID_TRANSACTION_TIMEOUT" -> new InvalidTxnTimeoutException(message, notWritten);
            case "UNKNOWN_TRANSACTIONAL_ID" -> new TransactionalIdNotFoundException(message, notWritten);
            case "OUT_OF_ORDER_SEQUENCE", "UNKNOWN_PRODUCER" ->
                new OutOfOrderSequenceException(name, message, notWritten);
            case "UNSUPPORTED_VERSION" -> new UnsupportedVersionException(message, notWritten);
            case "TOPIC_AUTHORIZATION_FAILED" -> new TopicAuthorizationException(message, notWritten);
            case "GROUP_AUTHORIZATION_FAILED" -> new GroupAuthorizationException(message, notWritten);
            case "TRANSACTIONAL_ID_AUTHORIZATION_FAILED" ->
                new TransactionalIdAuthorizationException(message, notWritten);
            case "CLUSTER_AUTHORIZATION_FAILED" -> new ClusterAuthorizationException(message, notWritten);
            case "UNKNOWN_GROUP" -> new GroupIdNotFoundException(message, notWritten);
            case "GROUP_NOT_EMPTY" -> new GroupNotEmptyException(message, notWritten);
            case "UNKNOWN_TOPIC", "UNKNOWN_PARTITION" ->
                new UnknownTopicOrPartitionException(name, message, notWritten);
            case "COMMIT_TIMEOUT", "DEADLINE_EXCEEDED" -> new ClientTimeoutException(name, message, notWritten);
            default ->
                isRetriable()
                        ? new RetriableException(name, message, notWritten, null)
                        : new BalsaException(name, message, false, notWritten, null);
        };
    }
}
