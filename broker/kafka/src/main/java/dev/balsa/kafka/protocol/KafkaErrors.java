package dev.balsa.kafka.protocol;

import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Translates failures to Kafka's error codes. Clients treat a code as fatal unless they expect it of that API, so each
 * kind of request has a translation of its own.
 */
public final class KafkaErrors {
    private static final Map<String, Errors> BY_NAME =
            Arrays.stream(Errors.values()).collect(Collectors.toUnmodifiableMap(Errors::name, Function.identity()));

    private KafkaErrors() {}

    /** Returns the failure behind the exception of a future, and logs an unexpected one. */
    public static Failure failure(Throwable thrown) {
        return Futures.failure(thrown);
    }

    /** A reason that is not listed here gets the code of the same name, or else a generic one. */
    public static Errors of(Failure failure) {
        if (isInjected(failure)) {
            return Errors.valueOf(failure.metadata().get(InjectedError.KAFKA_ERROR));
        }
        return switch (failure.reason()) {
            case NOT_LEADER, NO_LEADER, SHUTTING_DOWN, QUORUM_LOST, LEADERSHIP_LOST, STREAM_PARTITION_FAILED ->
                Errors.NOT_LEADER_OR_FOLLOWER;
            // The next request closes the connection, and the login on a new one reports the cause.
            case CREDENTIALS_INVALID -> Errors.NOT_LEADER_OR_FOLLOWER;
            case STALE_LEADER_EPOCH -> Errors.FENCED_LEADER_EPOCH;
            case COMMIT_TIMEOUT, THROTTLED -> Errors.REQUEST_TIMED_OUT;
            case DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case TOPIC_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
            case INVALID_NAME -> Errors.INVALID_TOPIC_EXCEPTION;
            case TOO_FEW_BROKERS -> Errors.INVALID_REPLICATION_FACTOR;
            case RECORD_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            case CORRUPT_BATCH, OBJECT_CORRUPT -> Errors.CORRUPT_MESSAGE;
            case OUT_OF_ORDER_SEQUENCE -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case UNKNOWN_PRODUCER -> Errors.UNKNOWN_PRODUCER_ID;
            case PRODUCER_FENCED, TRANSACTION_ABORTED -> Errors.INVALID_PRODUCER_EPOCH;
            case UNKNOWN_GROUP -> Errors.GROUP_ID_NOT_FOUND;
            case UNKNOWN_MEMBER -> Errors.UNKNOWN_MEMBER_ID;
            case PARTITION_NOT_OWNED -> Errors.STALE_MEMBER_EPOCH;
            case GROUP_FULL -> Errors.GROUP_MAX_SIZE_REACHED;
            case LIMIT_EXCEEDED, MIRROR_READ_ONLY -> Errors.POLICY_VIOLATION;
            case GROUP_NOT_EMPTY -> Errors.NON_EMPTY_GROUP;
            case INVALID_PATTERN -> Errors.INVALID_REGULAR_EXPRESSION;
            case UNKNOWN_TRANSACTIONAL_ID -> Errors.INVALID_PRODUCER_ID_MAPPING;
            case INVALID_TRANSACTION_STATE -> Errors.INVALID_TXN_STATE;
            case UNSTABLE_OFFSET -> Errors.UNSTABLE_OFFSET_COMMIT;
            case INTERNAL -> Errors.UNKNOWN_SERVER_ERROR;
            default ->
                BY_NAME.getOrDefault(
                        failure.reason().name(),
                        failure.reason().isRetriable() ? Errors.REQUEST_TIMED_OUT : Errors.INVALID_REQUEST);
        };
    }

    /** Whether a test has chosen the Kafka error. The reason is then one that no translation treats specially. */
    public static boolean isInjected(Failure failure) {
        return failure.metadata().containsKey(InjectedError.KAFKA_ERROR);
    }

    /** For requests to a group or transaction coordinator. */
    public static Errors coordinator(Failure failure) {
        return switch (failure.reason()) {
            case NOT_LEADER, LEADERSHIP_LOST, SHUTTING_DOWN, STALE_LEADER_EPOCH, CREDENTIALS_INVALID ->
                Errors.NOT_COORDINATOR;
            case NO_LEADER, QUORUM_LOST, COMMIT_TIMEOUT, DISK_FULL -> Errors.COORDINATOR_NOT_AVAILABLE;
            case THROTTLED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            default -> of(failure);
        };
    }

    /**
     * For JoinGroup. While the coordinator moves, Kafka responds with NOT_COORDINATOR, after which every consumer joins
     * again. COORDINATOR_NOT_AVAILABLE would be an error to the applications of sarama and kafkajs.
     */
    public static Errors join(Failure failure) {
        return failure.reason() == ErrorReason.NO_LEADER ? Errors.NOT_COORDINATOR : coordinator(failure);
    }

    /**
     * For SyncGroup and Heartbeat, to which Kafka never responds with COORDINATOR_LOAD_IN_PROGRESS. It would be fatal
     * to a Java consumer.
     */
    public static Errors generation(Failure failure) {
        Errors error = join(failure);
        return error == Errors.COORDINATOR_LOAD_IN_PROGRESS && !isInjected(failure)
                ? Errors.COORDINATOR_NOT_AVAILABLE
                : error;
    }

    /**
     * For requests to the controller. Clients repeat a request after NOT_CONTROLLER, so it means that nothing changed.
     */
    public static Errors controller(Failure failure) {
        if (!failure.reason().isRetriable()) {
            return of(failure);
        }
        return failure.definitelyNotWritten() ? Errors.NOT_CONTROLLER : Errors.REQUEST_TIMED_OUT;
    }

    /**
     * For Fetch. The offset that {@code acks=1} has returned may not be committed yet, which must not reset a consumer.
     */
    public static Errors fetch(Failure failure, long offset) {
        return offset > bound(failure, "high_watermark") && offset <= bound(failure, "log_end_offset")
                ? Errors.NOT_LEADER_OR_FOLLOWER
                : read(failure);
    }

    private static long bound(Failure failure, String name) {
        return Long.parseLong(failure.metadata().getOrDefault(name, "-1"));
    }

    /** For reads of a partition. NOT_LEADER_OR_FOLLOWER is the only transient error that all consumers retry. */
    public static Errors read(Failure failure) {
        return failure.reason().isRetriable() && failure.reason() != ErrorReason.STALE_LEADER_EPOCH
                ? Errors.NOT_LEADER_OR_FOLLOWER
                : of(failure);
    }
}
