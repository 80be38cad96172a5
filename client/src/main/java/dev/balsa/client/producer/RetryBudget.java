package dev.balsa.client.producer;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;

/**
 * A token bucket for the batches that are resent to one overloaded broker. The backoff bounds the retries of one
 * partition, and this bounds their sum. Confined to the sender thread.
 */
final class RetryBudget {
    /** One retry is earned in this time, and is the unit of the balance. */
    private static final long RETRY_MS = 100;

    private static final long MAX_BALANCE_MS = 100 * RETRY_MS;

    private long balanceMs = MAX_BALANCE_MS;
    private long updatedMs;

    RetryBudget(long nowMs) {
        updatedMs = nowMs;
    }

    static boolean isOverload(BrokerFailure failure) {
        return failure.reason() == Reason.REASON_THROTTLED || failure.code() == Status.Code.DEADLINE_EXCEEDED;
    }

    boolean tryAcquire(long nowMs) {
        earn(nowMs - updatedMs);
        updatedMs = nowMs;
        if (balanceMs < RETRY_MS) {
            return false;
        }
        balanceMs -= RETRY_MS;
        return true;
    }

    /** Returns when {@link #tryAcquire} succeeds at the latest. */
    long availableAtMs() {
        return updatedMs + RETRY_MS - balanceMs;
    }

    /**
     * Reports an acknowledgement or a redirect. A retry earns two, so that the rate doubles with each round trip once
     * the overload has ended.
     */
    void onServed(boolean wasRetry) {
        earn(wasRetry ? 2 * RETRY_MS : RETRY_MS / 10);
    }

    private void earn(long ms) {
        balanceMs = Math.min(MAX_BALANCE_MS, balanceMs + ms);
    }
}
