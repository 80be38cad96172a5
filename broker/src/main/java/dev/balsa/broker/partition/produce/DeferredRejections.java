package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.broker.partition.state.WrittenBatch;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Responds to writes that do not continue the leader's log: their expected end offset differs, or their sequence leaves
 * a gap. That log proves nothing by itself: the tail may be truncated, and a newer leader may have committed the
 * missing batches or an earlier attempt of the same write. The response therefore waits for a linearizable read, which
 * fails with a retriable error on a deposed leader. Event loop only.
 */
final class DeferredRejections {
    /** @param failure returns the response, given the confirmed end offset */
    private record Rejection(ProduceWrite write, LongFunction<Failure> failure) {}

    private final CommittedEnd committedEnd;
    private final ProducerDeduplicator deduplicator;
    private final ArrayDeque<Rejection> unconfirmed = new ArrayDeque<>();

    DeferredRejections(CommittedEnd committedEnd, ProducerDeduplicator deduplicator) {
        this.committedEnd = committedEnd;
        this.deduplicator = deduplicator;
    }

    void addMismatch(ProduceWrite write) {
        add(write, endOffset -> mismatch(write, endOffset));
    }

    void addSequenceGap(ProduceWrite write, Failure failure) {
        add(write, _ -> failure);
    }

    /** Fails the pipeline at once, so that no later write overtakes this one. */
    private void add(ProduceWrite write, LongFunction<Failure> failure) {
        write.pipeline().fail();
        unconfirmed.add(new Rejection(write, failure));
    }

    /** Fails the pipeline at once, and responds when a {@link WriteCheck} has found the error. */
    static void rejectWhenKnown(ProduceWrite write, CompletableFuture<Failure> rejection) {
        write.pipeline().fail();
        var _ = rejection
                .exceptionally(Futures::failure)
                .thenAccept(failure -> Callbacks.complete(write.done(), new ProduceOutcome.Rejected(failure)));
    }

    /** Call after proposing the batches that precede the added writes, so that the reads wait for them. */
    void confirm() {
        while (!unconfirmed.isEmpty()) {
            Rejection rejection = unconfirmed.remove();
            ProduceWrite write = rejection.write();
            Consumer<Failure> respond =
                    failure -> Callbacks.complete(write.done(), new ProduceOutcome.Rejected(failure));
            committedEnd.read(
                    write.deadlineNanos(),
                    endOffset -> respond.accept(rejection.failure().apply(endOffset)),
                    respond);
        }
    }

    private Failure mismatch(ProduceWrite write, long endOffset) {
        long expectedOffset = write.expectedEndOffset().orElseThrow();
        // Another attempt of this write may have been appended during the read.
        if (endOffset == expectedOffset || !deduplicator.isNew(write)) {
            return ProducePath.throttled("concurrent writes have left the condition of this attempt undecided");
        }
        return Failure.of(
                        ErrorReason.END_OFFSET_MISMATCH,
                        "the partition ends at offset " + endOffset + ", not " + expectedOffset
                                + "; nothing was written, read up to that offset and decide again")
                .with("end_offset", Long.toString(endOffset));
    }

    /**
     * Rejects a conditional write that has the sequence of a batch at another offset. It is no retry of that batch: a
     * rejected write leaves its sequence to the next one.
     *
     * @return whether the write was rejected
     */
    static boolean rejectIfNoRetry(ProduceWrite write, WrittenBatch original) {
        if (write.expectedEndOffset().orElse(original.baseOffset()) == original.baseOffset()) {
            return false;
        }
        PendingProduces.reject(
                write,
                Failure.of(
                        ErrorReason.OUT_OF_ORDER_SEQUENCE,
                        "producer " + write.batch().producerId() + " has used sequence "
                                + original.baseSequence() + " for a batch at offset " + original.baseOffset()
                                + "; repeat expected_end_offset in a retry, or bump the epoch for a new write"));
        return true;
    }
}
