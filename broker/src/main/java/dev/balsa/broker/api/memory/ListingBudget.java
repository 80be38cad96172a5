package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;

/**
 * Limits what requests load and build before their response is encoded, where that follows the size of the cluster's
 * state rather than that of the request. Thread-safe.
 */
public final class ListingBudget {
    /** Covered by the charge for an open call. */
    private static final long EXEMPT_BYTES = 4 << 10;
    /** Larger listings leave a quarter of the budget, so that consumers can still fetch their offsets. */
    private static final long SMALL_BYTES = 256 << 10;

    private static final long RETRY_MS = 200;

    private final HeapAccount account;
    private final FairShares principals = new FairShares();
    private final Rejections rejections = new Rejections();

    ListingBudget(HeapAccount account) {
        this.account = account;
    }

    /** @param heldBytes what the request has acquired already */
    synchronized void acquire(String principal, long heldBytes, long bytes) throws FailureException {
        long totalBytes = heldBytes + bytes;
        if (totalBytes > forLarge(account.maxBytes())) {
            throw reject(Limit.LISTING_MEMORY.failure(
                    ErrorReason.LIMIT_EXCEEDED,
                    "the response needs more than " + forLarge(account.maxBytes()) + " bytes of this broker's heap"));
        }
        long limitBytes = account.limitBytes();
        long freeBytes = (totalBytes > SMALL_BYTES ? forLarge(limitBytes) : limitBytes) - account.usedBytes();
        boolean isAlone = heldBytes == account.usedBytes();
        if (totalBytes > EXEMPT_BYTES
                && (bytes > freeBytes || !(isAlone || principals.admits(principal, bytes, freeBytes)))) {
            throw reject(Limit.LISTING_MEMORY
                    .failure(ErrorReason.THROTTLED, "this broker is building too many large responses; retry shortly")
                    .withRetryAfterMs(RETRY_MS));
        }
        add(principal, bytes);
    }

    /** Releases if negative. */
    void add(String principal, long bytes) {
        account.add(bytes);
        principals.add(principal, bytes);
    }

    LimitUsage usage() {
        return rejections.usage(Limit.LISTING_MEMORY, account.usedBytes(), account.limitBytes());
    }

    private static long forLarge(long limitBytes) {
        return limitBytes / 4 * 3;
    }

    private FailureException reject(Failure failure) {
        return rejections.count(failure).toException();
    }
}
