package dev.balsa.simulation.oracle;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimEntryFactory;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;

/**
 * I11: checks client write attempts and their responses against the committed log. Each attempt is proposed once; a
 * value may be retried after an unknown outcome.
 */
public final class ClientHistory implements CommittedLog.Listener {
    private static final long NOT_COMMITTED = -1;

    private enum Outcome {
        PENDING,
        ACKED,
        REJECTED,
        UNKNOWN
    }

    private static final class Attempt {
        private final long value;
        private final long nextOffsetBefore;
        private Outcome outcome = Outcome.PENDING;
        /** A node rejected the attempt, possibly after the client timed out. */
        private boolean wasRejected;

        private long committedIndex = NOT_COMMITTED;

        Attempt(long value, long nextOffsetBefore) {
            this.value = value;
            this.nextOffsetBefore = nextOffsetBefore;
        }
    }

    /** Number of attempts of a value that are committed, and of those that may be. */
    private static final class Value {
        private int committed;
        private int unknown;
    }

    private final SimContext context;
    private final List<Attempt> attempts = new ArrayList<>();
    private final List<Value> values = new ArrayList<>();
    /** The offset after the highest acknowledged one. */
    private long nextAckedOffset;

    private long lastAckedIndex;

    private long acked;

    public ClientHistory(SimContext context) {
        this.context = context;
    }

    /** @return a new unique value */
    public long newValue() {
        values.add(new Value());
        return values.size() - 1L;
    }

    /** Starts an attempt to write a value and returns its id. */
    public long invoke(long value) {
        attempts.add(new Attempt(value, nextAckedOffset));
        return attempts.size() - 1L;
    }

    /** The highest index acknowledged to any client. */
    public long lastAckedIndex() {
        return lastAckedIndex;
    }

    /** The number of attempts. Their ids count from 0. */
    public long attempts() {
        return attempts.size();
    }

    /** The number of acknowledged attempts with at least this id. */
    public long ackedFrom(long firstAttempt) {
        long count = 0;
        for (int id = (int) firstAttempt; id < attempts.size(); id++) {
            count += attempts.get(id).outcome == Outcome.ACKED ? 1 : 0;
        }
        return count;
    }

    /** The number of acknowledged attempts. */
    public long acked() {
        return acked;
    }

    /** Records an acknowledgement and checks it against the committed log. */
    public void ack(long attemptId, CommittedLog committed, long index, long baseOffset) {
        Attempt attempt = attempt(attemptId);
        boolean isCommitted = committed.has(index)
                && committed.get(index).kind() == EntryKind.DATA
                && SimEntryFactory.attempt(committed.get(index)) == attemptId
                && SimEntryFactory.baseOffset(committed.get(index)) == baseOffset;
        if (!isCommitted || attempt.committedIndex != index) {
            throw violated("attempt " + attemptId + " was acknowledged at index " + index + " offset " + baseOffset
                    + " but is committed at index " + attempt.committedIndex);
        }
        if (baseOffset < attempt.nextOffsetBefore) {
            throw violated("attempt " + attemptId + " got offset " + baseOffset + " although offsets up to "
                    + attempt.nextOffsetBefore + " had been acknowledged before it began");
        }
        if (attempt.outcome == Outcome.PENDING) {
            attempt.outcome = Outcome.ACKED;
            acked++;
        }
        lastAckedIndex = Math.max(lastAckedIndex, index);
        nextAckedOffset = Math.max(nextAckedOffset, baseOffset + SimEntryFactory.records(committed.get(index)));
    }

    /** Records a rejection, which guarantees that nothing was written. */
    public void reject(long attemptId) {
        Attempt attempt = attempt(attemptId);
        if (attempt.committedIndex != NOT_COMMITTED) {
            throw violated("attempt " + attemptId + " was rejected as not written but is committed at index "
                    + attempt.committedIndex);
        }
        attempt.wasRejected = true;
        if (attempt.outcome == Outcome.PENDING) {
            attempt.outcome = Outcome.REJECTED;
        }
    }

    /** Records a timeout or an unknown outcome. */
    public void markUnknown(long attemptId) {
        Attempt attempt = attempt(attemptId);
        if (attempt.outcome == Outcome.PENDING) {
            attempt.outcome = Outcome.UNKNOWN;
            values.get((int) attempt.value).unknown++;
        }
    }

    @Override
    public void onCommitted(SimNode by, Entry entry) {
        if (entry.kind() != EntryKind.DATA) {
            return;
        }
        Attempt attempt = attempt(SimEntryFactory.attempt(entry));
        if (attempt.wasRejected) {
            throw violated(entry + " is committed although it was rejected");
        }
        if (attempt.committedIndex != NOT_COMMITTED) {
            throw violated(entry + " commits an attempt that is committed at index " + attempt.committedIndex);
        }
        attempt.committedIndex = entry.index();
        Value value = values.get((int) attempt.value);
        value.committed++;
        if (value.committed > value.unknown + 1) {
            throw violated(entry + " commits a value " + value.committed + " times, " + value.unknown
                    + " of its attempts ended as unknown");
        }
        if (value.committed > 1) {
            context.reached(RareState.RETRY_COMMITTED_TWICE);
        }
    }

    /** Counts the actual results of unknown outcomes. Call when nothing more can commit. */
    public void close() {
        for (Attempt attempt : attempts) {
            if (attempt.outcome == Outcome.UNKNOWN) {
                context.reached(
                        attempt.committedIndex == NOT_COMMITTED
                                ? RareState.UNKNOWN_OUTCOME_NEVER_COMMITTED
                                : RareState.UNKNOWN_OUTCOME_COMMITTED);
            }
        }
    }

    private Attempt attempt(long attemptId) {
        if (attemptId < 0 || attemptId >= attempts.size()) {
            throw violated("attempt " + attemptId + " was never made");
        }
        return attempts.get((int) attemptId);
    }

    private static InvariantViolation violated(String message) {
        return new InvariantViolation("I11", message);
    }
}
