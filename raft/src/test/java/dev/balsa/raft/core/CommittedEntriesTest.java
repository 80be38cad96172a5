package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A replica in term 3 whose entries have the terms 1, 2, 2, 3 and 3. It has deleted three, and committed four. */
class CommittedEntriesTest {
    private final RaftCore core =
            Replicas.core(1, Replicas.log(new HardState(3, null), Replicas.voters(1, 2, 3), 1, 2, 2, 3, 3));
    private final Effects out = new Effects();

    CommittedEntriesTest() {
        receive(new RaftMessage.AppendEntries(3, 1, 5, 3, 4, List.of()));
        core.step(new Input.Stored(3, 0), out);
        core.step(
                new Input.LogStartAdvanced(
                        new SnapshotMetadata(new EntryId(3, 2), 0, Replicas.voters(1, 2, 3), new byte[0])),
                out);
    }

    private void receive(RaftMessage message) {
        core.step(new Input.Received(Replicas.replica(2), message), out);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0, MATCHES",
        "1, 1, UNKNOWN",
        "2, 2, MATCHES",
        "2, 3, CONFLICTS",
        "3, 1, CONFLICTS",
        "3, 2, MATCHES",
        "4, 3, MATCHES",
        "4, 2, CONFLICTS",
        "5, 2, CONFLICTS",
        "5, 3, AHEAD",
        "6, 3, CONFLICTS",
        "5, 4, AHEAD"
    })
    void comparesWithAnEntryThatAnotherReplicaHasCommitted(long index, int term, Agreement expected) {
        assertEquals(expected, core.compareCommitted(new EntryId(index, term)));
    }

    @Test
    void contradictedEntryIsADivergence() {
        assertTrue(core.status().isVoter());
        assertFalse(core.hasDiverged());
        receive(new RaftMessage.AppendEntries(4, 1, 4, 4, 4, List.of()));
        assertTrue(core.hasDiverged());
    }

    @ParameterizedTest
    @CsvSource({"2, false", "3, true"})
    void heartbeatBeforeTheLogStartIsComparedWithIt(int term, boolean diverges) {
        receive(new RaftMessage.AppendEntries(4, 1, 2, term, 2, List.of()));
        assertEquals(diverges, core.hasDiverged());
    }

    @ParameterizedTest
    @CsvSource({"2, false", "3, true"})
    void entriesBeforeTheLogStartAreComparedWithIt(int term, boolean diverges) {
        receive(new RaftMessage.AppendEntries(4, 1, 0, 0, 2, List.of(Replicas.entry(1, 1), Replicas.entry(2, term))));
        assertEquals(diverges, core.hasDiverged());
    }

    @Test
    void divergenceBeforeTheLogStartNamesBothEntries() {
        receive(new RaftMessage.AppendEntries(4, 1, 0, 0, 2, List.of(Replicas.entry(1, 1), Replicas.entry(2, 3))));
        assertEquals("the leader's entry 2 has term 3, but the committed entry 3 has term 2", out.haltReason());
    }

    @ParameterizedTest
    @CsvSource({"2, 1, false", "2, 2, false", "2, 3, true", "3, 1, true", "3, 2, false"})
    void snapshotUpToTheLogStartIsComparedWithIt(long index, int term, boolean diverges) {
        var snapshot = new SnapshotMetadata(new EntryId(index, term), 0, Replicas.voters(1, 2, 3), new byte[0]);
        receive(new RaftMessage.InstallSnapshot(4, 1, new SnapshotChunk(snapshot, 0, new byte[0], true)));
        assertEquals(diverges, core.hasDiverged());
    }

    @Test
    void otherHaltIsNoDivergence() {
        core.step(new Input.PersistFailed("disk error"), out);
        assertFalse(core.hasDiverged());
    }
}
