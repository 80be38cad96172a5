package dev.balsa.simulation.oracle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimEntryFactory;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.cluster.TestContexts;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that I11 detects each client-visible anomaly and accepts similar valid histories. */
class ClientHistoryTest {
    private final SimContext context = TestContexts.faultFree(1, 3);
    private final SimNode node = new SimCluster(context).node(0);
    private final CommittedLog committed = new CommittedLog(context);
    private final ClientHistory history = new ClientHistory(context);
    private final List<Entry> log = new ArrayList<>();

    ClientHistoryTest() {
        committed.addListener(history);
    }

    @Test
    void acceptsCorrectAck() {
        long attempt = history.invoke(history.newValue());
        commit(attempt);
        ack(attempt, 1, 0);
        assertEquals(1, history.acked());
        assertEquals(1, history.ackedFrom(0));
        assertEquals(0, history.ackedFrom(1));
    }

    @Test
    void detectsLostWrite() {
        long attempt = history.invoke(history.newValue());
        assertViolation(() -> ack(attempt, 1, 0));
    }

    @Test
    void detectsWrongOffset() {
        long attempt = history.invoke(history.newValue());
        commit(attempt);
        assertViolation(() -> ack(attempt, 1, 1));
    }

    @Test
    void detectsWrongIndex() {
        long first = history.invoke(history.newValue());
        long second = history.invoke(history.newValue());
        commit(first);
        commit(second);
        assertViolation(() -> ack(second, 1, 0));
    }

    @Test
    void detectsCommitAfterRejection() {
        long attempt = history.invoke(history.newValue());
        history.reject(attempt);
        assertViolation(() -> commit(attempt));
    }

    @Test
    void detectsRejectionAfterCommit() {
        long attempt = history.invoke(history.newValue());
        commit(attempt);
        assertViolation(() -> history.reject(attempt));
    }

    @Test
    void detectsCommitAfterLateRejection() {
        long attempt = history.invoke(history.newValue());
        history.markUnknown(attempt);
        history.reject(attempt);
        assertViolation(() -> commit(attempt));
    }

    @Test
    void detectsPhantomWrite() {
        assertViolation(() -> commit(7));
    }

    @Test
    void detectsAttemptCommittedTwice() {
        long attempt = history.invoke(history.newValue());
        history.markUnknown(attempt);
        commit(attempt);
        assertViolation(() -> commit(attempt));
    }

    @Test
    void allowsDuplicateAfterUnknownOutcome() {
        long value = history.newValue();
        long first = history.invoke(value);
        history.markUnknown(first);
        long second = history.invoke(value);
        commit(second);
        commit(first);
        ack(second, 1, 0);
    }

    @Test
    void detectsDuplicateAfterRejection() {
        long value = history.newValue();
        history.reject(history.invoke(value));
        commit(history.invoke(value));
        long third = history.invoke(value);
        assertViolation(() -> commit(third));
    }

    @Test
    void acceptsRealTimeOrder() {
        long early = history.invoke(history.newValue());
        long first = history.invoke(history.newValue());
        commit(early);
        commit(first);
        ack(first, 2, 1);
        // Invoked before that acknowledgement, so it may have a lower offset.
        ack(early, 1, 0);

        long late = history.invoke(history.newValue());
        commit(late);
        ack(late, 3, 2);
    }

    @Test
    void detectsRealTimeOrderViolation() {
        long early = history.invoke(history.newValue());
        commit(early);
        long second = history.invoke(history.newValue());
        commit(second);
        ack(second, 2, 1);
        long late = history.invoke(history.newValue());
        commit(late, 0);
        assertViolation(() -> ack(late, 3, 0));
    }

    private void commit(long attempt) {
        commit(attempt, log.isEmpty() ? 0 : SimEntryFactory.nextOffset(log.getLast()));
    }

    private void commit(long attempt, long baseOffset) {
        Predecessor previous = log.isEmpty() ? SnapshotMetadata.initial(Configuration.EMPTY) : log.getLast();
        if (SimEntryFactory.nextOffset(previous) != baseOffset) {
            previous = SnapshotMetadata.initial(Configuration.EMPTY);
        }
        Entry entry = new SimEntryFactory()
                .create(
                        previous,
                        log.size() + 1L,
                        1,
                        new SimEntryFactory.Records(attempt, 1, SimEntryFactory.HEADER_BYTES));
        log.add(entry);
        committed.append(node, entry, 1);
    }

    private void ack(long attempt, long index, long baseOffset) {
        history.ack(attempt, committed, index, baseOffset);
    }

    private static void assertViolation(Runnable action) {
        InvariantViolation violation = assertThrows(InvariantViolation.class, action::run);
        assertEquals("I11", violation.invariant());
    }
}
