package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.common.error.ErrorReason;

/** The errors of the transaction coordinator. */
final class TransactionErrors {
    private static final long MARKER_RETRY_MS = 20;
    private static final long FULL_RETRY_MS = 1_000;

    private TransactionErrors() {}

    static FailureException unknownId(String name) {
        return new FailureException(
                ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                id(name) + " was never initialized, or has expired; initialize a new producer with it");
    }

    static FailureException invalidTimeout(int timeoutMs, int maxMs) {
        return new FailureException(
                ErrorReason.INVALID_TRANSACTION_TIMEOUT,
                "the transaction timeout is " + timeoutMs + " ms; use 1 to " + maxMs
                        + ", or raise the brokers' transaction.max.timeout.ms");
    }

    static FailureException fenced(String name) {
        return new FailureException(
                ErrorReason.PRODUCER_FENCED,
                "another producer has taken over " + id(name)
                        + "; close this one, and give producers that run at the same time different ids");
    }

    static FailureException aborted(TransactionalId id, TransactionalId.Outcome outcome) {
        String cause = switch (outcome) {
            case TIMED_OUT -> "exceeded its timeout of " + id.owner().timeoutMs() + " ms and was aborted";
            case ABORTED_BY_OPERATOR -> "was aborted by an operator";
            default -> "was aborted by its producer";
        };
        return new FailureException(
                ErrorReason.TRANSACTION_ABORTED,
                "the transaction of " + id(id.name()) + " " + cause + "; abort it, then begin a new one");
    }

    /** @param problem follows the name of the transaction, and includes a remedy */
    static FailureException invalidState(TransactionIdentity transaction, String problem) {
        return new FailureException(ErrorReason.INVALID_TRANSACTION_STATE, transaction + " " + problem);
    }

    static FailureException alreadyInitialized(String name) {
        return new FailureException(
                ErrorReason.INVALID_TRANSACTION_STATE,
                "this instance has already used " + id(name) + "; initialize it with a new instance id");
    }

    static FailureException tooLarge() {
        return new FailureException(
                ErrorReason.TRANSACTION_TOO_LARGE,
                "a transaction can write to at most " + TransactionSettings.MAX_PARTICIPANTS
                        + " partitions; abort it, and divide the writes among several");
    }

    static FailureException awaitingMarkers(String name) {
        return Failure.of(
                        ErrorReason.THROTTLED,
                        "the markers of earlier transactions of " + id(name)
                                + " are still being written; retry shortly")
                .withRetryAfterMs(MARKER_RETRY_MS)
                .toException();
    }

    static FailureException full() {
        return Limit.TRANSACTION_MEMORY
                .failure(ErrorReason.THROTTLED, "the transaction coordinator has too many unfinished transactions")
                .withRetryAfterMs(FULL_RETRY_MS)
                .toException();
    }

    static FailureException overMemoryShare(String principal) {
        return Limit.TRANSACTION_MEMORY
                .overShare(ErrorReason.THROTTLED, principal)
                .withRetryAfterMs(FULL_RETRY_MS)
                .toException();
    }

    static FailureException overIdShare(String principal) {
        return Limit.TRANSACTIONAL_IDS
                .overShare(ErrorReason.LIMIT_EXCEEDED, principal)
                .toException();
    }

    static FailureException tooManyIds() {
        return Limit.TRANSACTIONAL_IDS
                .failure(
                        ErrorReason.LIMIT_EXCEEDED,
                        "the transaction coordinator has no room for a new transactional id")
                .toException();
    }

    static FailureException awaitingCheckpoint() {
        return Failure.of(
                        ErrorReason.THROTTLED,
                        "new transactional ids arrive faster than the coordinator saves them; retry shortly")
                .withRetryAfterMs(MARKER_RETRY_MS)
                .toException();
    }

    static FailureException sequenceReused(String name, long sequence, long latest) {
        return new FailureException(
                ErrorReason.SEQUENCE_REUSED,
                id(name) + " has committed a different request with sequence " + sequence
                        + "; give a new request a sequence above " + latest);
    }

    static FailureException staleSequence(String name, long sequence, long latest) {
        return new FailureException(
                ErrorReason.OUT_OF_ORDER_SEQUENCE,
                id(name) + " has moved on from sequence " + sequence + " to " + latest
                        + "; send one request at a time, and give a new request a sequence above " + latest);
    }

    private static String id(String name) {
        return "transactional id " + TopicName.quoted(name);
    }
}
