package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.partition.state.ProducerState;
import dev.balsa.broker.partition.state.WrittenBatch;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.ProducerStamp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks producer sequence numbers against the committed state plus the uncommitted log tail, since producers pipeline
 * their batches. The tail is discarded when leadership is lost and rebuilt from the log by the next leader. Event loop
 * only.
 *
 * <p>Follows Kafka's idempotent producer (KIP-98, KIP-185, KIP-360), except that a producer whose state has expired
 * gets an error instead of being silently accepted, unless its write asks for that.
 */
final class ProducerDeduplicator {
    /**
     * A jump back of less than this is an old retry, a jump forward of less than this a gap; sequences wrap at 2^31.
     */
    private static final int HALF_OF_SEQUENCES = 1 << 30;

    /** The result of a sequence check. */
    sealed interface Decision {
        record Append() implements Decision {}

        record DuplicateOfCommitted(WrittenBatch original) implements Decision {}

        record DuplicateOfTail(TailBatch original) implements Decision {}

        record Reject(Failure failure) implements Decision {}
    }

    private static final Decision APPEND = new Decision.Append();

    private final CommittedProducers committed;
    private final Map<Long, ArrayDeque<TailBatch>> tail = new HashMap<>();
    private final List<TailBatch> proposed = new ArrayList<>();

    ProducerDeduplicator(CommittedProducers committed) {
        this.committed = committed;
    }

    Decision decide(ProduceWrite write) {
        long producerId = write.batch().producerId();
        return write.acceptsUnknownProducer() && isUnknown(producerId) ? APPEND : decide(write.batch());
    }

    /** Whether the write is neither a retry nor out of sequence. */
    boolean isNew(ProduceWrite write) {
        return !write.batch().isIdempotent() || decide(write) instanceof Decision.Append;
    }

    boolean isUnknown(long producerId) {
        return !tail.containsKey(producerId) && committed.find(producerId) == null;
    }

    Decision decide(CheckedBatch batch) {
        ArrayDeque<TailBatch> uncommitted = tail.get(batch.producerId());
        ProducerState state = committed.find(batch.producerId());
        if (uncommitted != null) {
            TailBatch last = uncommitted.getLast();
            return decide(batch, last.epoch(), last.lastSequence(), state, uncommitted);
        }
        if (state != null) {
            return decide(batch, state.epoch(), state.last().lastSequence(), state, new ArrayDeque<>());
        }
        return batch.baseSequence() == 0 ? APPEND : new Decision.Reject(unknown(batch));
    }

    /** Adds a batch that is about to be proposed to the tail, so that later checks see it. */
    TailBatch propose(CheckedBatch batch) {
        TailBatch added =
                new TailBatch(batch.producerId(), batch.producerEpoch(), batch.baseSequence(), batch.lastSequence());
        addToTail(added);
        proposed.add(added);
        return added;
    }

    void onProposalsAccepted() {
        proposed.clear();
    }

    /** Rolls the proposed batches back out of the tail. */
    void onProposalsRejected() {
        for (TailBatch batch : proposed.reversed()) {
            ArrayDeque<TailBatch> ofProducer = tail.get(batch.producerId());
            if (ofProducer != null && ofProducer.peekLast() == batch) {
                ofProducer.removeLast();
                dropIfEmpty(batch.producerId(), ofProducer);
            }
        }
        proposed.clear();
    }

    /** Adds an uncommitted batch that a new leader found in its log. Call it in log order. */
    void addInherited(long producerId, int epoch, WrittenBatch batch) {
        TailBatch inherited = new TailBatch(producerId, epoch, batch.baseSequence(), batch.lastSequence());
        inherited.write(batch.baseOffset(), batch.appendTimeMs(), batch.index(), batch.term());
        addToTail(inherited);
    }

    /** Discards the tail, which the next leader may truncate. */
    void dropTail() {
        tail.clear();
        proposed.clear();
    }

    /** A committed batch moves from the tail to the committed state. */
    void onCommitted(long producerId, long index) {
        ArrayDeque<TailBatch> uncommitted = tail.get(producerId);
        if (uncommitted == null) {
            return;
        }
        Iterator<TailBatch> oldestFirst = uncommitted.iterator();
        while (oldestFirst.hasNext()) {
            WrittenBatch written = oldestFirst.next().written();
            if (written == null || written.index() > index) {
                break;
            }
            oldestFirst.remove();
        }
        dropIfEmpty(producerId, uncommitted);
    }

    private Decision decide(
            CheckedBatch batch,
            int lastEpoch,
            int lastSequence,
            @Nullable ProducerState state,
            ArrayDeque<TailBatch> uncommitted) {
        if (batch.producerEpoch() < lastEpoch) {
            return new Decision.Reject(fenced(batch, lastEpoch));
        }
        if (batch.producerEpoch() > lastEpoch) {
            return batch.baseSequence() == 0 ? APPEND : new Decision.Reject(gap(batch, 0));
        }
        int nextSequence = ProducerStamp.sequenceAfter(lastSequence, 1);
        if (batch.baseSequence() == nextSequence) {
            return APPEND;
        }
        for (TailBatch earlier : uncommitted) {
            if (earlier.matches(batch.producerEpoch(), batch.baseSequence(), batch.lastSequence())) {
                return new Decision.DuplicateOfTail(earlier);
            }
        }
        if (state != null && state.epoch() == batch.producerEpoch()) {
            for (WrittenBatch earlier : state.batches()) {
                if (earlier.baseSequence() == batch.baseSequence() && earlier.lastSequence() == batch.lastSequence()) {
                    return new Decision.DuplicateOfCommitted(earlier);
                }
            }
        }
        int stepsBack = (nextSequence - batch.baseSequence()) & Integer.MAX_VALUE;
        return new Decision.Reject(
                stepsBack <= HALF_OF_SEQUENCES ? tooOld(batch, nextSequence) : gap(batch, nextSequence));
    }

    private void addToTail(TailBatch batch) {
        tail.computeIfAbsent(batch.producerId(), ignored -> new ArrayDeque<>()).add(batch);
    }

    private void dropIfEmpty(long producerId, ArrayDeque<TailBatch> uncommitted) {
        if (uncommitted.isEmpty()) {
            tail.remove(producerId);
        }
    }

    private static Failure unknown(CheckedBatch batch) {
        return Failure.of(
                ErrorReason.UNKNOWN_PRODUCER,
                "producer " + batch.producerId() + " is unknown, and its batch begins with sequence "
                        + batch.baseSequence()
                        + " instead of 0: its state has expired, or an earlier batch never arrived; bump the epoch "
                        + "and restart from sequence 0");
    }

    /**
     * Usually a delayed retry. The outcome is unknown, because another attempt may have been written before the
     * fencing.
     */
    private static Failure fenced(CheckedBatch batch, int epoch) {
        return Failure.of(
                        ErrorReason.PRODUCER_FENCED,
                        "producer " + batch.producerId() + " has advanced to epoch " + epoch
                                + ", so epoch " + batch.producerEpoch()
                                + " is fenced; stop the older producer instance")
                .withOutcomeUnknown();
    }

    /**
     * Definite for this attempt only. An earlier attempt may survive in a former leader's log and still commit, but
     * that attempt was never reported as definitely failed.
     */
    private static Failure gap(CheckedBatch batch, int expected) {
        return Failure.of(
                        ErrorReason.OUT_OF_ORDER_SEQUENCE,
                        "producer " + batch.producerId() + " sent sequence " + batch.baseSequence() + " where "
                                + expected
                                + " was expected; resend the missing batches, or bump the epoch and restart from sequence 0")
                .with("expected_sequence", Integer.toString(expected));
    }

    /** The outcome is unknown, because the original attempt may have been written. */
    private static Failure tooOld(CheckedBatch batch, int expected) {
        return Failure.of(
                        ErrorReason.OUT_OF_ORDER_SEQUENCE,
                        "producer " + batch.producerId() + " sent sequence " + batch.baseSequence()
                                + " again, which is older than the last "
                                + ProducerState.MAX_BATCHES
                                + " batches; the outcome of the original attempt is unknown")
                .with("expected_sequence", Integer.toString(expected))
                .withOutcomeUnknown();
    }
}
