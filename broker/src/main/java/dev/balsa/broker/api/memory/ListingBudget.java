package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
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

    /** Only administrators may use this part of the room for small listings, and as much beyond that for large ones. */
    private static final int RESERVE_DIVISOR = 16;

    private static final long RETRY_MS = 200;

    private final HeapAccount account;
    private final FairShares holders = new FairShares();
    private final Rejections rejections = new Rejections();

    ListingBudget(HeapAccount account) {
        this.account = account;
    }

    /** @param heldBytes what the request has acquired already */
    synchronized void acquire(Holder holder, long heldBytes, long bytes) throws FailureException {
        long totalBytes = heldBytes + bytes;
        if (totalBytes > forLarge(account.maxBytes())) {
            throw reject(Limit.LISTING_MEMORY.failure(
                    ErrorReason.LIMIT_EXCEEDED,
                    "the response needs more than " + forLarge(account.maxBytes()) + " bytes of this broker's heap"));
        }
        long limitBytes = account.limitBytes();
        long freeBytes = (totalBytes > SMALL_BYTES ? forLarge(limitBytes) : limitBytes) - account.usedBytes();
        if (holder.kind() == Holder.Kind.ADMINISTRATOR) {
            freeBytes += totalBytes > SMALL_BYTES ? limitBytes / RESERVE_DIVISOR : 0;
        } else if (totalBytes <= SMALL_BYTES) {
            freeBytes -= limitBytes / RESERVE_DIVISOR;
        }
        boolean isAlone = heldBytes == account.usedBytes();
        if (totalBytes > EXEMPT_BYTES
                && (bytes > freeBytes || !(isAlone || holders.admits(holder.name(), bytes, freeBytes)))) {
            throw reject(Limit.LISTING_MEMORY
                    .failure(ErrorReason.THROTTLED, "this broker is building too many large responses; retry shortly")
                    .withRetryAfterMs(RETRY_MS));
        }
        add(holder, bytes);
    }

    /** Releases if negative. */
    void add(Holder holder, long bytes) {
        account.add(bytes);
        holders.add(holder.name(), bytes);
    }

    LimitUsage usage() {
        return rejections
                .usage(Limit.LISTING_MEMORY, account.usedBytes(), account.limitBytes())
                .heldBy(holders.largest(account.freeBytes()));
    }

    private static long forLarge(long limitBytes) {
        return limitBytes / 4 * 3;
    }

    private FailureException reject(Failure failure) {
        return rejections.count(failure).toException();
    }
}
