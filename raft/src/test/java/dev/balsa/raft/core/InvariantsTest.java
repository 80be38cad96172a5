package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.message.RaftMessage;
import java.lang.reflect.Proxy;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks that only a bug or a hostile peer can trigger. */
class InvariantsTest {
    private static final RecoveredLog LOG = Replicas.log(new HardState(2, null), Replicas.voters(1, 2, 3), 1, 2);

    private final GroupState state = Replicas.state(1, LOG);
    private final Effects out = new Effects();

    @Test
    void termMustIncrease() {
        assertThrows(InvariantViolation.class, () -> state.adoptTerm(2, out));
    }

    @Test
    void commitIndexStaysWithinTheLog() {
        assertThrows(InvariantViolation.class, () -> state.advanceCommit(3, out));
    }

    @Test
    void durableWriteCannotGrow() {
        long seq = state.openPersist(out);
        state.durability.onPersisted(seq);
        assertThrows(InvariantViolation.class, () -> state.append(Replicas.entry(3, 2), out));
    }

    @Test
    void snapshotNeedsAnOpenWrite() {
        assertThrows(IllegalStateException.class, () -> out.persistSnapshot(LOG.base()));
    }

    @Test
    void leaderAppendsOnlyEntriesOfItsTerm() {
        var ofALaterTerm = (EntryFactory) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {EntryFactory.class}, (_, _, _) -> Replicas.entry(3, 9));
        var leader = new GroupState(
                Replicas.SETTINGS, state.self, state.logId, LOG, ofALaterTerm, new Random(1), state.liveness);
        assertThrows(InvariantViolation.class, () -> new LeaderLog(leader).appendNoop(out));
    }

    @Test
    void removedMemberBecomesNoObserverBeyondTheLimit() {
        PeerSet peers = new PeerSet();
        peers.syncWithConfiguration(state, 0);
        for (int i = 0; i < PeerSet.MAX_OBSERVERS; i++) {
            peers.observers().add(new PeerProgress(Replicas.replica(10 + i), 1, 1, 0, 0));
        }
        new LeaderLog(state).append(Replicas.voters(1, 2), out);
        peers.syncWithConfiguration(state, 0);
        assertEquals(PeerSet.MAX_OBSERVERS, peers.observers().size());
    }

    @Test
    void smallestValuesAreWellFormed() {
        assertTrue(MessageValidator.isWellFormed(new RaftMessage.AppendRejected(1, 1, 0, 0, 0, 0)));
        assertTrue(MessageValidator.isWellFormed(new RaftMessage.LeaderHint(1, Replicas.replica(2))));
    }
}
