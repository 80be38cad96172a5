package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.memory.Evictor;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Occupants;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import java.util.SequencedSet;

/** Limits the subscriptions to this broker's partitions. A new one replaces one of the largest holder. Thread-safe. */
final class SubscriptionBudget {
    private static final long RETRY_MS = 1_000;

    private final int max;
    private final Occupants<MemoryAccount> open = new Occupants<>();
    private final Rejections rejections = new Rejections();

    SubscriptionBudget(int max) {
        this.max = max;
    }

    /**
     * Returns the action that frees the subscription's place.
     *
     * @throws FailureException {@code THROTTLED} at the limit, unless the holder is under its fair share of it
     */
    Runnable admit(MemoryAccount call) throws FailureException {
        String holder = call.holder().name();
        MemoryAccount displaced = null;
        synchronized (this) {
            if (open.size() >= max) {
                SequencedSet<MemoryAccount> others = open.displacedBy(holder);
                if (others.isEmpty()) {
                    throw rejections
                            .count(Limit.SUBSCRIPTIONS.failure(
                                    ErrorReason.THROTTLED, "this broker already has " + max + " subscriptions"))
                            .withRetryAfterMs(RETRY_MS)
                            .toException();
                }
                displaced = others.getLast();
                open.remove(displaced);
                rejections.countEviction(Limit.SUBSCRIPTIONS);
            }
            open.put(call, holder);
        }
        if (displaced != null) {
            displaced.evict(
                    Evictor.displaced(Limit.SUBSCRIPTIONS, displaced.holder().name()));
        }
        return () -> release(call);
    }

    private synchronized void release(MemoryAccount call) {
        open.remove(call);
    }

    synchronized LimitUsage usage() {
        return rejections.usage(Limit.SUBSCRIPTIONS, open.size(), max).heldBy(open.largest());
    }
}
