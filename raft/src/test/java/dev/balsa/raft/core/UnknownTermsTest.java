package dev.balsa.raft.core;

import static dev.balsa.raft.core.Replicas.entry;
import static dev.balsa.raft.core.Replicas.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.message.RaftMessage.AppendAccepted;
import dev.balsa.raft.message.RaftMessage.AppendEntries;
import dev.balsa.raft.message.RaftMessage.AppendRejected;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A replica has entries of the terms 1, 2, 2, 3 and 3. The second and third are corrupt, and their terms unknown. */
class UnknownTermsTest {
    private static final Configuration THREE_VOTERS = Replicas.voters(1, 2, 3);
    private static final Input REPAIRED =
            new Input.TermsRead(List.of(new EntryId(1, 1), new EntryId(2, 2), new EntryId(4, 3)));

    private final Effects out = new Effects();

    private static RaftCore core(Configuration configuration) {
        return Replicas.core(
                1,
                new RecoveredLog(
                        new HardState(3, null),
                        SnapshotMetadata.initial(configuration),
                        List.of(new EntryId(1, 1), new EntryId(2, EntryId.UNKNOWN_TERM), new EntryId(4, 3)),
                        List.of(),
                        List.of(entry(5, 3)),
                        /* lastIndex= */ 5,
                        /* storedIndex= */ 5,
                        /* commitHint= */ 5,
                        null));
    }

    /** Returns the messages that the input causes. */
    private List<RaftMessage> step(RaftCore core, Input input) {
        out.clear();
        core.step(input, out);
        for (Persist persist = out.persist(); persist != null; persist = out.persist()) {
            out.clear();
            core.step(new Input.Persisted(persist.seq()), out);
        }
        return out.sends().stream().map(Effects.Send::message).toList();
    }

    private List<RaftMessage> receive(RaftCore core, RaftMessage message) {
        return step(core, new Input.Received(replica(2), message));
    }

    @Test
    void followerAcceptsAnAppendAfterAnUnknownTerm() {
        RaftMessage append = new AppendEntries(3, 1, 3, 2, 5, List.of(entry(4, 3)));
        assertInstanceOf(
                AppendAccepted.class, receive(core(THREE_VOTERS), append).getFirst());
    }

    @Test
    void followerKeepsEntriesWithUnknownTerms() {
        RaftCore core = core(THREE_VOTERS);
        RaftMessage append = new AppendEntries(3, 1, 1, 1, 5, List.of(entry(2, 2), entry(3, 2)));
        assertInstanceOf(AppendAccepted.class, receive(core, append).getFirst());
        assertEquals(5, core.status().lastIndex());
    }

    @Test
    void followerKeepsItsLogForASnapshotAtAnUnknownTerm() {
        RaftCore core = core(THREE_VOTERS);
        SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(3, 2), 0, THREE_VOTERS, new byte[0]);
        RaftMessage install = new RaftMessage.InstallSnapshot(3, 1, new SnapshotChunk(snapshot, 0, new byte[1], true));
        assertInstanceOf(AppendAccepted.class, receive(core, install).getFirst());
        assertEquals(5, core.status().lastIndex());
    }

    @Test
    void leaderProbesAfterAnUnknownTermOnlyOnceItIsRepaired() {
        RaftCore core = core(new Configuration(Replicas.replicas(1), Replicas.replicas(2)));
        AppendEntries first = awaitAppend(core);
        RaftMessage rejection = new AppendRejected(first.term(), first.session(), first.prevIndex(), 0, 4, 3);
        assertEquals(List.of(), receive(core, rejection));
        assertEquals(Role.LEADER, core.role());

        step(core, REPAIRED);
        AppendEntries probe = awaitAppend(core);
        assertEquals(new EntryId(3, 2), new EntryId(probe.prevIndex(), probe.prevTerm()));
    }

    @Test
    void leaderSendsEntriesThatWereRepairedBeforeItsTerms() {
        RaftCore core = core(new Configuration(Replicas.replicas(1), Replicas.replicas(2)));
        AppendEntries first = awaitAppend(core);
        AppendEntries probe = (AppendEntries)
                receive(core, new AppendRejected(first.term(), first.session(), first.prevIndex(), 0, 2, 1))
                        .getFirst();
        receive(core, new AppendAccepted(first.term(), probe.session(), 1));

        List<Entry> read = List.of(entry(2, 2));
        List<RaftMessage> sent = step(core, new Input.EntriesRead(replica(2), probe.session(), 2, read));
        assertEquals(List.of(new AppendEntries(first.term(), probe.session(), 1, 1, 6, read)), sent);
        assertEquals(List.of(), out.reads());
        for (int tick = 0; tick < 20; tick++) {
            step(core, new Input.Tick());
        }
        assertEquals(Role.LEADER, core.role());
    }

    /** Ticks, and responds to heartbeats. */
    private AppendEntries awaitAppend(RaftCore core) {
        Input next = new Input.Tick();
        for (int steps = 0; ; steps++) {
            assertTrue(steps < 100, "no AppendEntries request is sent");
            List<RaftMessage> sent = step(core, next);
            next = new Input.Tick();
            for (RaftMessage message : sent) {
                if (message instanceof AppendEntries append) {
                    return append;
                }
                if (message instanceof RaftMessage.Heartbeat beat) {
                    next = new Input.Received(
                            replica(2), new RaftMessage.HeartbeatResponse(beat.term(), beat.round(), 0));
                }
            }
        }
    }
}
