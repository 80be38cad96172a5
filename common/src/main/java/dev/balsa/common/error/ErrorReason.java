package dev.balsa.common.error;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The error reasons of the wire protocol, as in {@code reasons.proto}, which describes them. This is the only table of
 * their gRPC status, retriability and write outcome: brokers, clients and the reference pages derive from it.
 */
public enum ErrorReason {
    NOT_LEADER(Code.FAILED_PRECONDITION, Retry.YES, Write.NOT_WRITTEN),
    NO_LEADER(Code.UNAVAILABLE, Retry.YES, Write.NOT_WRITTEN),
    SHUTTING_DOWN(Code.UNAVAILABLE, Retry.YES, Write.NOT_WRITTEN),
    STALE_LEADER_EPOCH(Code.FAILED_PRECONDITION, Retry.YES, Write.NOT_WRITTEN),
    QUORUM_LOST(Code.UNAVAILABLE, Retry.YES, Write.NOT_WRITTEN),
    COMMIT_TIMEOUT(Code.DEADLINE_EXCEEDED, Retry.YES, Write.UNKNOWN),
    LEADERSHIP_LOST(Code.UNAVAILABLE, Retry.YES, Write.UNKNOWN),

    UNKNOWN_TOPIC(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_PARTITION(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),
    TOPIC_EXISTS(Code.ALREADY_EXISTS, Retry.NO, Write.NOT_WRITTEN),
    INVALID_NAME(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_PARTITIONS(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_REPLICATION_FACTOR(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_REPLICA_ASSIGNMENT(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    NO_REASSIGNMENT_IN_PROGRESS(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    PREFERRED_LEADER_NOT_AVAILABLE(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    TOO_FEW_BROKERS(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    INVALID_CONFIG(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_BROKER(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),
    QUORUM_AT_RISK(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),

    OFFSET_OUT_OF_RANGE(Code.OUT_OF_RANGE, Retry.NO, Write.NOT_WRITTEN),
    RECORD_TOO_LARGE(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_RECORD(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    CORRUPT_BATCH(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_REQUEST(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_TIMESTAMP(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),

    OUT_OF_ORDER_SEQUENCE(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    PRODUCER_FENCED(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_PRODUCER(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    STREAM_PARTITION_FAILED(Code.FAILED_PRECONDITION, Retry.YES, Write.NOT_WRITTEN),
    END_OFFSET_MISMATCH(Code.ABORTED, Retry.NO, Write.NOT_WRITTEN),

    THROTTLED(Code.RESOURCE_EXHAUSTED, Retry.YES, Write.NOT_WRITTEN),
    DISK_FULL(Code.RESOURCE_EXHAUSTED, Retry.YES, Write.NOT_WRITTEN),

    UNSUPPORTED_VERSION(Code.UNIMPLEMENTED, Retry.NO, Write.NOT_WRITTEN),
    WRONG_CLUSTER(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    INTERNAL(Code.INTERNAL, Retry.NO, Write.UNKNOWN),
    FAULT_INJECTION_OFF(Code.PERMISSION_DENIED, Retry.NO, Write.NOT_WRITTEN),

    NOT_COORDINATOR(Code.FAILED_PRECONDITION, Retry.YES, Write.NOT_WRITTEN),
    INVALID_GROUP_ID(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_GROUP(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_MEMBER(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    FENCED_MEMBER_EPOCH(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    STALE_MEMBER_EPOCH(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    FENCED_INSTANCE_ID(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    PARTITION_NOT_OWNED(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    GROUP_FULL(Code.RESOURCE_EXHAUSTED, Retry.NO, Write.NOT_WRITTEN),
    GROUP_NOT_EMPTY(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    INVALID_SESSION_TIMEOUT(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    UNSUPPORTED_ASSIGNOR(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    INVALID_PATTERN(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    OFFSET_METADATA_TOO_LARGE(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    GROUP_SUBSCRIBED_TO_TOPIC(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    REBALANCE_IN_PROGRESS(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    ILLEGAL_GENERATION(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    INCONSISTENT_GROUP_PROTOCOL(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    UNRELEASED_INSTANCE_ID(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),

    INVALID_TRANSACTIONAL_ID(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_TRANSACTIONAL_ID(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),
    INVALID_TRANSACTION_TIMEOUT(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    TRANSACTION_ABORTED(Code.ABORTED, Retry.NO, Write.NOT_WRITTEN),
    INVALID_TRANSACTION_STATE(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    TRANSACTION_TOO_LARGE(Code.RESOURCE_EXHAUSTED, Retry.NO, Write.NOT_WRITTEN),
    UNSTABLE_OFFSET(Code.UNAVAILABLE, Retry.YES, Write.NOT_WRITTEN),
    OFFSET_MISMATCH(Code.ABORTED, Retry.NO, Write.NOT_WRITTEN),
    SEQUENCE_REUSED(Code.ALREADY_EXISTS, Retry.NO, Write.NOT_WRITTEN),

    CREDENTIALS_INVALID(Code.UNAUTHENTICATED, Retry.NO, Write.NOT_WRITTEN),
    TOPIC_AUTHORIZATION_FAILED(Code.PERMISSION_DENIED, Retry.NO, Write.NOT_WRITTEN),
    GROUP_AUTHORIZATION_FAILED(Code.PERMISSION_DENIED, Retry.NO, Write.NOT_WRITTEN),
    TRANSACTIONAL_ID_AUTHORIZATION_FAILED(Code.PERMISSION_DENIED, Retry.NO, Write.NOT_WRITTEN),
    CLUSTER_AUTHORIZATION_FAILED(Code.PERMISSION_DENIED, Retry.NO, Write.NOT_WRITTEN),
    UNKNOWN_USER(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),

    CREDENTIALS_MISSING(Code.UNAUTHENTICATED, Retry.NO, Write.NOT_WRITTEN),
    CREDENTIALS_EXPIRED(Code.UNAUTHENTICATED, Retry.NO, Write.NOT_WRITTEN),
    TOO_MANY_FAILED_LOGINS(Code.UNAUTHENTICATED, Retry.NO, Write.NOT_WRITTEN),
    TLS_REQUIRED(Code.UNAUTHENTICATED, Retry.NO, Write.NOT_WRITTEN),
    TLS_HANDSHAKE_FAILED(Code.UNAUTHENTICATED, Retry.NO, Write.NOT_WRITTEN),
    AUTHENTICATION_UNAVAILABLE(Code.UNAVAILABLE, Retry.YES, Write.NOT_WRITTEN),

    POLICY_VIOLATION(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    LIMIT_EXCEEDED(Code.RESOURCE_EXHAUSTED, Retry.NO, Write.NOT_WRITTEN),
    FETCH_SESSION_NOT_FOUND(Code.FAILED_PRECONDITION, Retry.YES, Write.NOT_WRITTEN),
    OBJECT_STORE_NOT_CONFIGURED(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    OBJECT_STORE_UNAVAILABLE(Code.UNAVAILABLE, Retry.YES, Write.NOT_WRITTEN),
    OBJECT_CORRUPT(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    BACKUP_NOT_FOUND(Code.NOT_FOUND, Retry.NO, Write.NOT_WRITTEN),
    BACKUP_IN_PROGRESS(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    CLUSTER_NOT_EMPTY(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    INVALID_RECEIPT(Code.INVALID_ARGUMENT, Retry.NO, Write.NOT_WRITTEN),
    STALE_RECEIPT(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    MIRROR_READ_ONLY(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN),
    NOT_A_MIRROR(Code.FAILED_PRECONDITION, Retry.NO, Write.NOT_WRITTEN);

    private static final Map<String, ErrorReason> BY_NAME =
            Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(ErrorReason::name, Function.identity()));

    /** The gRPC status codes that reasons have, under gRPC's names. */
    public enum Code {
        INVALID_ARGUMENT(3),
        DEADLINE_EXCEEDED(4),
        NOT_FOUND(5),
        ALREADY_EXISTS(6),
        PERMISSION_DENIED(7),
        RESOURCE_EXHAUSTED(8),
        FAILED_PRECONDITION(9),
        ABORTED(10),
        OUT_OF_RANGE(11),
        UNIMPLEMENTED(12),
        INTERNAL(13),
        UNAVAILABLE(14),
        UNAUTHENTICATED(16);

        private final int value;

        Code(int value) {
            this.value = value;
        }

        /** Returns the number that gRPC sends. */
        public int value() {
            return value;
        }
    }

    private enum Retry {
        YES,
        NO
    }

    private enum Write {
        NOT_WRITTEN,
        UNKNOWN
    }

    private final Code code;
    private final Retry retry;
    private final Write write;

    ErrorReason(Code code, Retry retry, Write write) {
        this.code = code;
        this.retry = retry;
        this.write = write;
    }

    /** Returns the reason with this name, or nothing for any other text, such as a reason of a later version. */
    public static Optional<ErrorReason> named(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    /** Returns the status of a call that fails for this reason. */
    public Code code() {
        return code;
    }

    /** Whether retrying the same request, possibly on another broker, may succeed. */
    public boolean isRetriable() {
        return retry == Retry.YES;
    }

    /** Whether the failed write never takes effect. An individual error can drop this guarantee but never add it. */
    public boolean isDefinite() {
        return write == Write.NOT_WRITTEN;
    }
}
