package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.liveness.PeerLiveness;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import java.util.Objects;
import java.util.Random;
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

    @Test
    void recoveryIsTheReasonOfTheElectionAfterARestart() {
        core.step(
                new Input.ForceRestart(
                        LAST, new SnapshotMetadata(new EntryId(9, 100), 9, Replicas.voters(1), new byte[0])),
                effects);
        persist();
        assertEquals(CampaignReason.RECOVERY, core.status().campaignReason());
    }

    @Test
    void followerInASessionCanBeForcedOnlyOnceThatHasLapsed() {
        PeerLiveness sessions = new PeerLiveness(/* endpoint= */ 1, /* maxPermits= */ 1, (_, _) -> {});
        var liveness = new GroupLiveness(
                sessions,
                new RaftGroupId(1),
                Replicas.replica(1),
                Replicas.SETTINGS.livenessTimeouts(),
                () -> {},
                _ -> {});
        var log = Replicas.log(new HardState(2, null), Replicas.voters(1, 2, 3), 1, 1, 2);
        RaftCore follower = new RaftCore(
                Replicas.SETTINGS,
                Replicas.replica(1),
                Configuration.INITIAL_LOG_ID,
                log,
                new Replicas.TestFactory(),
                new Random(1),
                liveness);
        follower.step(
                new Input.Received(
                        Replicas.replica(2), new RaftMessage.JoinSession(new RaftMessage.Heartbeat(2, 1, 0), 5)),
                effects);
        Input force = new Input.ForceQuorum(LAST, 100, List.of(), List.of(), List.of());

        follower.step(force, effects);
        assertEquals(Role.FOLLOWER, follower.role());
        sessions.onConnectionRefused(2);
        follower.step(force, effects);
        assertEquals(Role.CANDIDATE, follower.role());
    }

    @Test
    void tailHoldsWhatAnotherHasCommittedIfItHasThatEntry() {
        LogTail tail = new LogTail(2, List.of(new EntryId(3, 1), new EntryId(5, 2)));
        assertTrue(tail.holdsCommitted(committedUpTo(1, 9)), "committed entries never differ");
        assertTrue(tail.holdsCommitted(committedUpTo(2, 9)));
        assertTrue(tail.holdsCommitted(committedUpTo(3, 1)));
        assertTrue(tail.holdsCommitted(committedUpTo(5, 2)));
        assertFalse(tail.holdsCommitted(committedUpTo(4, 1)));
        assertFalse(tail.holdsCommitted(committedUpTo(6, 2)));
    }

    private static LogTail committedUpTo(long index, int term) {
        return new LogTail(index, List.of(new EntryId(index, term)));
    }

    @Test
    void forcedConfigurationNamesTheSurvivingLogs() {
        Configuration before = Replicas.voters(1, 2, 3).withLogIds(voter -> 10L * voter.brokerId());
        RaftCore withVoter = survivorWithLog(7, before);
        withVoter.step(new Input.ForceQuorum(LAST, 100, Replicas.replicas(2), List.of(), List.of()), effects);
        assertEquals(List.of(7L, 20L), withVoter.status().configuration().voterLogIds());

        RaftCore alone = survivorWithLog(7, before);
        alone.step(
                new Input.ForceRestart(
                        LAST, new SnapshotMetadata(new EntryId(9, 100), 9, Replicas.voters(1), new byte[0])),
                new Effects());
        assertEquals(List.of(7L), alone.status().configuration().voterLogIds());
    }

    private static RaftCore survivorWithLog(long logId, Configuration configuration) {
        return new RaftCore(
                Replicas.SETTINGS,
                Replicas.replica(1),
                logId,
                Replicas.log(new HardState(2, null), configuration, 1, 1, 2),
                new Replicas.TestFactory(),
                new Random(1),
                GroupLiveness.standalone(Replicas.replica(1), Replicas.SETTINGS.livenessTimeouts()));
    }
}
