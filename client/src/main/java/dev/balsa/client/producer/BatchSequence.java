package dev.balsa.client.producer;

import dev.balsa.client.producer.ProducerIdentities.Identity;
import dev.balsa.common.record.ProducerStamp;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The sequence numbers and producer epoch of one partition. A batch gets its sequence when first sent, and is
 * renumbered only if no copy can have been written. Epochs are per partition, both here and on the broker.
 */
final class BatchSequence {
    /** The limit on consecutive epoch bumps without a successful write. */
    private static final int MAX_EPOCH_BUMPS = 3;

    private final boolean idempotent;
    private @Nullable Identity identity;
    private @Nullable Identity exhausted;
    private boolean transactional;
    private int nextSequence;
    private int consecutiveBumps;

    BatchSequence(boolean idempotent) {
        this.idempotent = idempotent;
    }

    boolean needsIdentity() {
        return idempotent && identity == null;
    }

    /** Returns the identity whose epochs are exhausted, or null. */
    @Nullable
    Identity exhaustedIdentity() {
        return exhausted;
    }

    /** Restarts at sequence 0 under a new identity and renumbers the queued batches. */
    void reset(Identity newIdentity, Collection<ProducerBatch> queued) {
        identity = newIdentity;
        nextSequence = 0;
        renumber(queued);
    }

    /** Restarts at sequence 0 if the transaction is a new one. No batch of an earlier transaction may remain. */
    void joinTransaction(Identity transaction) {
        transactional = true;
        if (!transaction.equals(identity)) {
            identity = transaction;
            nextSequence = 0;
        }
    }

    /** Allocates sequence numbers for {@code recordCount} records. */
    ProducerStamp next(int recordCount) {
        if (!idempotent) {
            return ProducerStamp.NONE;
        }
        if (identity == null) {
            throw new IllegalStateException("no producer id yet");
        }
        ProducerStamp stamp = new ProducerStamp(identity.producerId(), identity.epoch(), nextSequence, transactional);
        nextSequence = ProducerStamp.sequenceAfter(nextSequence, recordCount);
        return stamp;
    }

    void onAcknowledged() {
        consecutiveBumps = 0;
    }

    boolean isBumpLimitReached() {
        return consecutiveBumps >= MAX_EPOCH_BUMPS;
    }

    /**
     * Bumps the epoch and renumbers the queued batches. The first write in the new epoch fences delayed batches of the
     * old one. After 32,768 epochs a new producer id is needed, which provides no fencing.
     */
    void bumpEpoch(Collection<ProducerBatch> queued) {
        consecutiveBumps++;
        if (identity == null) {
            return;
        }
        if (identity.epoch() == Short.MAX_VALUE) {
            exhausted = identity;
            identity = null;
        } else {
            reset(new Identity(identity.producerId(), (short) (identity.epoch() + 1)), queued);
        }
    }

    /**
     * Handles an abandoned batch. Its successors take over its sequence numbers if neither it nor they can have been
     * written. Otherwise they keep theirs: either it was written and they fit, or the broker reports a gap and the
     * epoch is bumped.
     */
    void onDropped(ProducerBatch batch, Collection<ProducerBatch> following) {
        boolean definitelyNotWritten =
                !batch.isOutcomeUnknown() && following.stream().noneMatch(ProducerBatch::isOutcomeUnknown);
        if (idempotent && identity != null && batch.isClosed() && definitelyNotWritten) {
            nextSequence = batch.stamp().baseSequence();
            renumber(following);
        }
    }

    private void renumber(Collection<ProducerBatch> queued) {
        for (ProducerBatch batch : queued) {
            // Batches that were never sent have no sequence yet.
            if (batch.isClosed()) {
                batch.restamp(next(batch.recordCount()));
            }
        }
    }
}
