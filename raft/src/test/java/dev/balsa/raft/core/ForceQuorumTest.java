package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ForceQuorumTest {
    private static final EntryId LAST = new EntryId(3, 2);

    private final RaftCore core =
            Replicas.core(1, Replicas.log(new HardState(2, null), Replicas.voters(1, 2, 3), 1, 1, 2));
    private final Effects effects = new Effects();

    private void force(EntryId expectedLast, int term) {
        core.step(
                new Input.ForceQuorum(
                        expectedLast, term, List.of(), Replicas.replicas(4), List.of(new Replicas.Bytes(1))),
                effects);
    }

    private void persist() {
        long seq = Objects.requireNonNull(effects.persist()).seq();
        effects.clear();
        core.step(new Input.Persisted(seq), effects);
    }

    @Test
    void survivorLeadsOnceDurableAndCommitsItsWholeLog() {
        force(LAST, 100);
        assertEquals(Role.CANDIDATE, core.role());
        assertEquals(
                List.of(new EntryId(0, 0), new EntryId(2, 1), LAST, new EntryId(5, 100)),
                core.tail().termEnds());
        persist();
        persist();

        assertEquals(
                new Configuration(Replicas.replicas(1), Replicas.replicas(4)),
                core.status().configuration());
        assertEquals(new LogTail(6, List.of(new EntryId(6, 101))), core.tail());
    }

    @Test
    void restartReplacesTheLogOnce() {
        Configuration alone = new Configuration(Replicas.replicas(1), Replicas.replicas(4));
        Input restart = new Input.ForceRestart(LAST, new SnapshotMetadata(new EntryId(9, 100), 9, alone, new byte[0]));
        core.step(restart, effects);
        persist();
        persist();
        core.step(restart, effects);

        assertEquals(alone, core.status().configuration());
        assertEquals(new LogTail(10, List.of(new EntryId(10, 101))), core.tail());
    }

    @Test
    void outdatedRequestChangesNothing() {
        force(new EntryId(2, 1), 100);
        force(LAST, 2);
        core.step(new Input.Received(Replicas.replica(2), new RaftMessage.Heartbeat(2, 1, 0)), effects);
        force(LAST, 100);

        assertNull(effects.persist());
        assertEquals(Role.FOLLOWER, core.role());
    }
}
