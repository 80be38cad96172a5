package dev.balsa.broker.queue.state;

import org.jspecify.annotations.Nullable;

/**
 * Consecutive unfinished records in the same state.
 *
 * @param endOffset exclusive
 * @param deadlineNanos when the leader next acts on the records; not replicated
 */
public record RecordRange(long firstOffset, long endOffset, int deliveryCount, Phase phase, long deadlineNanos) {
    /** A status and its details. */
    public sealed interface Phase {}

    /** @param expired the last lock if it ran out, since its holder may still acknowledge */
    public record Available(@Nullable Lock expired) implements Phase {
        /** The last delivery ended without a result, and its receipt is no longer valid. */
        public static final Available INTERRUPTED = new Available(new Lock(0, 0, 0, true, false, false));
    }

    /**
     * @param holder the hash of a Kafka member's id, or 0
     * @param durationMs the longest duration that the holder was told
     * @param isProvisional whether an expiry may have another cause than the records, so that it does not end their
     *     last delivery
     * @param followsExpiry whether the lock of the previous delivery expired
     * @param isKeyOrdered whether the records were the first unfinished ones of their keys
     */
    public record Lock(
            long acquisitionId,
            long holder,
            int durationMs,
            boolean isProvisional,
            boolean followsExpiry,
            boolean isKeyOrdered)
            implements Phase {
        public Lock withProvisional(boolean provisional) {
            return new Lock(acquisitionId, holder, durationMs, provisional, followsExpiry, isKeyOrdered);
        }

        public Lock afterExpiry() {
            return new Lock(acquisitionId, holder, durationMs, isProvisional, true, isKeyOrdered);
        }

        public Lock lastingAtLeast(int ms) {
            return new Lock(
                    acquisitionId, holder, Math.max(durationMs, ms), isProvisional, followsExpiry, isKeyOrdered);
        }
    }

    /** @param dueMs the cluster time at which the delay ends */
    public record Delay(long dueMs, long delayMs) implements Phase {}

    public record DeadLettering(String cause) implements Phase {}

    public RecordStatus status() {
        return switch (phase) {
            case Available _ -> RecordStatus.AVAILABLE;
            case Lock _ -> RecordStatus.ACQUIRED;
            case Delay _ -> RecordStatus.DELAYED;
            case DeadLettering _ -> RecordStatus.DEAD_LETTERING;
        };
    }

    /** Returns the lock whose holder may acknowledge the records. */
    public @Nullable Lock lastLock() {
        return switch (phase) {
            case Available available -> available.expired();
            case Lock lock -> lock;
            case Delay _, DeadLettering _ -> null;
        };
    }

    public long size() {
        return endOffset - firstOffset;
    }

    /** Returns the part within these offsets, which must overlap the range. */
    public RecordRange clip(long fromOffset, long toOffset) {
        return new RecordRange(
                Math.max(firstOffset, fromOffset), Math.min(endOffset, toOffset), deliveryCount, phase, deadlineNanos);
    }

    public RecordRange in(Phase next) {
        return new RecordRange(firstOffset, endOffset, deliveryCount, next, 0);
    }

    public RecordRange until(long nanos) {
        return new RecordRange(firstOffset, endOffset, deliveryCount, phase, nanos);
    }

    public RecordRange withDeliveryCount(int count) {
        return new RecordRange(firstOffset, endOffset, count, phase, deadlineNanos);
    }

    boolean continues(RecordRange previous) {
        return previous.endOffset == firstOffset
                && previous.deliveryCount == deliveryCount
                && previous.deadlineNanos == deadlineNanos
                && previous.phase.equals(phase);
    }
}
