package dev.balsa.client.producer;

import dev.balsa.client.net.BrokerFailure;

/** The producer's reaction to a failed batch. */
enum FailureAction {
    /** Resend the batch, possibly to a new leader. */
    RETRY,
    /** Resend it in two halves. */
    SPLIT,
    /** Bump the epoch to recover from a sequence gap. */
    BUMP_EPOCH,
    /** Fail the batch. */
    FAIL,
    /** Fail the producer permanently. */
    FATAL;

    static FailureAction of(BrokerFailure failure, boolean idempotent) {
        return switch (failure.reason()) {
            case REASON_RECORD_TOO_LARGE -> SPLIT;
            case REASON_OUT_OF_ORDER_SEQUENCE, REASON_UNKNOWN_PRODUCER -> idempotent ? BUMP_EPOCH : FAIL;
            case REASON_PRODUCER_FENCED, REASON_WRONG_CLUSTER -> FATAL;
            // The outcome is unknown, so a retry is safe only with deduplication.
            case REASON_INTERNAL -> idempotent ? RETRY : FAIL;
            default -> failure.isRetriable() ? RETRY : FAIL;
        };
    }

    /** The epoch names the transaction, so only an abort can recover from a sequence gap. */
    static FailureAction inTransaction(BrokerFailure failure) {
        return switch (failure.reason()) {
            case REASON_OUT_OF_ORDER_SEQUENCE, REASON_UNKNOWN_PRODUCER -> FAIL;
            case REASON_UNKNOWN_TRANSACTIONAL_ID, REASON_INVALID_TRANSACTION_STATE -> FATAL;
            default -> of(failure, true);
        };
    }
}
