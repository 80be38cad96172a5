package dev.balsa.broker.cluster.replica;

import static dev.balsa.broker.cluster.replica.LifecycleFixture.COMMITTED;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.DISK_FULL;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.GROUP;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SECOND;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SELF;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.THIRD;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.proto.internal.v1.ReleaseReplicaRequest;
import dev.balsa.proto.internal.v1.ReleaseReplicaResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.Halt;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HaltRecoveryTest {
    private static final long DAY_MS = HaltHistory.MEMORY.toMillis();
    private static final List<String> REOPENING = List.of("stop g1", "start g1");
    private static final List<String> REBUILD = List.of("stop g1", "forget g1", "flush", "start g1");

    private final LifecycleFixture broker = new LifecycleFixture();
    private final PartitionLog original;

    HaltRecoveryTest() {
        broker.create(SELF, SECOND, THIRD);
        original = broker.log();
    }

    @AfterEach
    void brokerKeepsRunning() {
        assertEquals(List.of(), broker.fatal);
    }

    private static ReleaseReplicaResponse.Builder released() {
        return ReleaseReplicaResponse.newBuilder().setReleased(true).setVerified(true);
    }

    private void halt() {
        broker.halts().onHalted(new Halt(broker.log(), "a bug", COMMITTED, /* hasDiverged= */ false));
        broker.work();
    }

    private List<String> diverge() {
        broker.halts().onHalted(new Halt(original, "a conflict", COMMITTED, /* hasDiverged= */ true));
        return broker.work();
    }

    /** Halts the replica until no reopening is left. */
    private void keepHalting() {
        for (long delayMs : List.of(1_000L, 3_000L, 9_000L)) {
            halt();
            assertEquals(List.of(), broker.advance(delayMs - 1));
            assertEquals(REOPENING, broker.advance(1));
        }
        halt();
        assertEquals(List.of(), broker.advance(0));
    }

    private void loseLog() throws IOException {
        broker.logs.drop(GROUP);
        broker.restart();
    }

    private void assertReport(String text) {
        String report = String.join("\n", broker.halts().reports());
        assertTrue(report.contains(text), report);
    }

    private List<String> orphans() {
        Path orphans = Path.of("/data/orphans");
        return broker.disk.exists(orphans) ? broker.disk.list(orphans) : List.of();
    }

    @Test
    void reopenedReplicaIsReportedForADay() {
        halt();
        assertReport("t-0 halted once (a bug); the broker is recovering it");
        assertEquals(REOPENING, broker.advance(1_000));
        broker.advance(DAY_MS - 1_001);
        assertReport("it was reopened");
        assertEquals(List.of(GROUP), broker.halts().groupsWithLogs());
        assertEquals(
                List.of(1L, 0L), List.of(broker.halts().halts(), broker.halts().rebuilds()));

        assertEquals(List.of(), broker.advance(1));
        assertEquals(List.of(), broker.halts().reports());
    }

    @Test
    void logIsDiscardedOnlyAfterItsRelease() throws IOException {
        keepHalting();
        assertEquals(
                List.of(2, 3),
                broker.calls.stream().map(LifecycleFixture.Call::brokerId).toList());
        ReleaseReplicaRequest request = broker.calls.getFirst().request();
        assertEquals(COMMITTED, new EntryId(request.getCommitIndex(), request.getCommitTerm()));
        assertEquals(List.of(), broker.advance(10_000));
        assertEquals(2, broker.calls.size(), "one attempt at a time");

        assertEquals(REBUILD, broker.respond(released()));
        assertTrue(original.isDropped());
        assertEquals(List.of(), orphans());
        assertNotEquals(Configuration.INITIAL_LOG_ID, broker.log().descriptor().logId());
        assertEquals(1, broker.halts().rebuilds());
        assertFalse(broker.logs.rebuildMarks().contains(GROUP));
        assertReport("it was discarded");
    }

    @Test
    void logThatTheLeaderCouldNotCompareIsKept() {
        keepHalting();
        assertEquals(REBUILD, broker.respond(released().setVerified(false)));
        assertEquals(1, orphans().size());
        assertReport("it was moved to orphans/");
    }

    @Test
    void logThatTheLeaderCouldNotCompareIsReportedUntilTheOperatorDeletesIt() throws IOException {
        keepHalting();
        assertEquals(List.of(), broker.halts().diverged().unverifiedReports());
        broker.respond(released().setVerified(false));
        Path orphan = Path.of("/data/orphans", orphans().getFirst());
        List<String> reports = broker.halts().diverged().unverifiedReports();
        assertEquals(1, reports.size());
        assertTrue(reports.getFirst().startsWith(orphan + " holds a halted replica"), reports::toString);
        assertEquals(List.of(), broker.halts().diverged().reports());

        broker.restart();
        assertEquals(reports, broker.halts().diverged().unverifiedReports());
        broker.disk.rename(orphan, Path.of("/saved"));
        broker.advance(3_000);
        assertEquals(List.of(), broker.halts().diverged().unverifiedReports());
    }

    @Test
    void rebuildWaitsForTheSpaceToKeepALog() {
        keepHalting();
        failToCompleteTheFiles();
        assertEquals(List.of("stop g1"), broker.respond(released().setVerified(false)));
        assertSame(original, broker.log());
        assertReport("it is rebuilt once the disk has space");

        broker.advance(3_000);
        assertEquals(REBUILD.subList(1, 4), broker.respond(released().setVerified(false)));
        assertEquals(1, orphans().size());
    }

    @Test
    void deletionThatWaitsForTheSpaceToKeepALogPrecedesLaterTasks() {
        diverge();
        failToCompleteTheFiles();
        broker.isMember = false;
        broker.moveAway();
        assertEquals(List.of("stop g1"), broker.work());
        assertSame(original, broker.log());
        assertEquals(List.of(), orphans());

        broker.moveHere();
        assertEquals(List.of(), broker.work());
        assertEquals(List.of("forget g1", "flush", "start g1"), broker.advance(0));
        assertEquals(1, orphans().size());
        assertEquals(List.of(), broker.advance(0));
    }

    /** Fails once, at the first file that a drop adds to the directory of a marked log. */
    private void failToCompleteTheFiles() {
        broker.disk.fail(DISK_FULL, 1, attempt -> attempt.path().toString().contains("topics/t-0/meta"));
    }

    @Test
    void rejectedReleaseIsRepeatedAndTheReplicaReopenedEveryMinute() {
        keepHalting();
        assertEquals(
                List.of(), broker.respond(ReleaseReplicaResponse.newBuilder().setRejection("it is needed")));
        assertReport("it is not rebuilt while it is needed; it is reopened every minute");
        broker.advance(2_999);
        assertEquals(List.of(), broker.calls);

        broker.advance(57_001);
        broker.respond(ReleaseReplicaResponse.newBuilder());
        assertReport("while the other replicas have no leader");
        assertEquals(REOPENING, broker.advance(3_000));
        assertSame(original, broker.log());
    }

    @Test
    void noReleaseIsRequestedWithStaleMetadata() {
        broker.isCaughtUp = false;
        keepHalting();
        assertEquals(List.of(), broker.calls);
        assertReport("this broker has not caught up");
    }

    @Test
    void onlyReplicaIsNeverDiscarded() {
        broker.commit(MetadataRecords.replicasChanged(GROUP, List.of(SELF)));
        keepHalting();
        assertReport("it is the only replica");
    }

    @Test
    void rebuiltReplicaThatKeepsHaltingWaitsForADay() {
        keepHalting();
        broker.respond(released());
        keepHalting();
        assertReport("a rebuild did not help");
        broker.lifecycle.retry();
        assertEquals(0, broker.work.size(), "the next look is due in seconds");
        assertEquals(List.of(), broker.advance(DAY_MS - 3_000));
        assertEquals(REOPENING, broker.advance(3_000));
    }

    @Test
    void haltedReplicaThatWasMovedAwayIsReleasedAndNotCreatedAgain() throws IOException {
        keepHalting();
        broker.respond(released());
        keepHalting();
        broker.moveAway();
        broker.advance(3_000);
        assertEquals(REBUILD.subList(0, 3), broker.respond(released()));
        assertNull(broker.log());
        assertEquals(List.of(), broker.halts().groupsWithLogs());

        broker.advance(0);
        assertEquals(Map.of(), broker.tasks);
        assertFalse(broker.logs.rebuildMarks().contains(GROUP));
        assertEquals(List.of(), broker.halts().reports());
    }

    @Test
    void reopeningWaitsUntilTheStateIsSaved() {
        broker.isSaving = true;
        halt();
        assertEquals(List.of(), broker.advance(1_000));
        broker.isSaving = false;
        assertEquals(List.of(), broker.advance(99));
        assertEquals(REOPENING, broker.advance(1));
    }

    @Test
    void failedReopeningsCountAsHalts() {
        broker.failures.put("start", "unreadable");
        halt();
        assertEquals(List.of("stop g1"), broker.advance(1_000));
        assertReport("most recently: it cannot be reopened: unreadable");
        assertEquals(List.of(), broker.advance(3_000), "it is stopped only once");
        broker.advance(9_000);
        broker.advance(0);
        assertEquals(2, broker.calls.size());
    }

    @Test
    void stoppedReplicaCannotTellWhetherItIsAMember() {
        broker.failures.put("start", "unreadable");
        halt();
        broker.advance(1_000);
        broker.isMember = false;
        broker.moveAway();
        assertEquals(List.of(), broker.work());
    }

    @Test
    void stoppedReplicaIsDeletedWithItsTopic() {
        broker.failures.put("start", "unreadable");
        halt();
        broker.advance(1_000);
        broker.deleteTopic();
        assertEquals(List.of("stop g1", "forget g1"), broker.work());
        assertEquals(List.of(), broker.halts().reports());
    }

    @Test
    void deletionWaitsForTheResponsesToARelease() {
        keepHalting();
        broker.deleteTopic();
        assertEquals(List.of(), broker.work());
        broker.respond(ReleaseReplicaResponse.newBuilder());
        assertEquals(List.of("stop g1", "forget g1"), broker.advance(0));
    }

    @Test
    void replicaThatIsBeingDeletedIsNotRecovered() {
        halt();
        broker.stops = new ArrayList<>();
        broker.deleteTopic();
        broker.work();
        assertEquals(List.of(), broker.advance(1_000));
        halt();
        assertEquals(List.of(), broker.halts().reports());
    }

    @Test
    void lateHaltOfADiscardedLogIsIgnored() {
        keepHalting();
        broker.respond(released());
        assertEquals(List.of(), diverge());
        assertEquals(List.of(), broker.advance(1_000));
    }

    @Test
    void failedDiskIsNeverReopened() {
        halt();
        broker.hasDiskFailed = true;
        assertEquals(List.of(), broker.advance(1_000));
        assertReport("the disk has failed");
    }

    @Test
    void diskThatFailsDuringAReleaseKeepsTheLog() {
        keepHalting();
        broker.hasDiskFailed = true;
        assertEquals(List.of("stop g1"), broker.respond(released()));
        assertSame(original, broker.log());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rebuildOnAFullDiskIsRepeated(boolean isLogDropped) {
        keepHalting();
        if (isLogDropped) {
            broker.failures.put("forget", DISK_FULL);
        } else {
            broker.disk.fail(DISK_FULL, 1, attempt -> attempt.path().toString().contains("rebuild"));
        }
        broker.respond(released());
        assertReport("it is rebuilt once the disk has space");
        assertEquals(isLogDropped ? List.of() : List.of(GROUP), broker.halts().groupsWithLogs());

        broker.failures.clear();
        broker.advance(2_999);
        assertEquals(List.of(), broker.calls);
        broker.advance(1);
        assertEquals(REBUILD.subList(1, 4), broker.respond(released()));
    }

    @Test
    void otherFailureOfARebuildStopsTheBroker() {
        keepHalting();
        broker.failures.put("flush", "broken");
        broker.respond(released());
        assertEquals(List.of("the replica of g1 cannot be rebuilt: broken"), broker.fatal);
        broker.fatal.clear();
    }

    @Test
    void lostLogIsCreatedOnlyAfterItsRelease() throws IOException {
        broker.isCaughtUp = false;
        loseLog();
        broker.advance(0);
        assertEquals(List.of(), broker.halts().reports(), "its topic may have been deleted");
        broker.isCaughtUp = true;
        broker.advance(0);
        broker.advance(0);
        assertEquals(List.of(), broker.respond(ReleaseReplicaResponse.newBuilder()));
        assertReport("halted once (its log is not in the data directory)");
        assertReport("`balsa cluster recover`");

        broker.advance(3_000);
        assertEquals(REBUILD.subList(1, 4), broker.respond(released()));
        assertNotEquals(Configuration.INITIAL_LOG_ID, broker.log().descriptor().logId());
    }

    @Test
    void lostLogThatIsAssignedAgainIsLeftToItsTask() throws IOException {
        loseLog();
        broker.work();
        broker.advance(0);
        broker.moveAway();
        broker.work();
        assertEquals(List.of(), broker.respond(released()));
        assertEquals(List.of(), broker.halts().reports());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void divergedReplicaStaysStoppedAndItsFilesOutliveIt(boolean isFoundByTheLeader) {
        if (isFoundByTheLeader) {
            keepHalting();
        }
        assertEquals(
                List.of("stop g1"),
                isFoundByTheLeader
                        ? broker.respond(ReleaseReplicaResponse.newBuilder()
                                .setDiverged(true)
                                .setRejection("a conflict"))
                        : diverge());
        assertEquals(List.of(), broker.advance(DAY_MS));
        assertEquals(List.of(GROUP), broker.halts().groupsWithLogs());
        broker.restart();
        assertEquals(List.of(), broker.work());
        assertTrue(broker.halts().diverged().reports().getFirst().contains("stays stopped"));

        broker.deleteTopic();
        broker.work();
        assertEquals(List.of(), broker.halts().groupsWithLogs());
        assertTrue(broker.halts().diverged().reports().getFirst().contains("holds a former replica"));
    }

    @Test
    void formerReplicaIsReportedUntilTheOperatorDeletesIt() throws IOException {
        diverge();
        broker.deleteTopic();
        broker.work();
        broker.isCaughtUp = false;
        broker.restart();
        assertEquals(1, broker.halts().diverged().reports().size());
        broker.work();

        broker.disk.rename(Path.of("/data/orphans", orphans().getFirst()), Path.of("/saved"));
        broker.advance(2_999);
        assertEquals(1, broker.halts().diverged().reports().size());
        broker.advance(1);
        assertEquals(List.of(), broker.halts().diverged().reports());
        broker.clock.advanceMs(3_000);
        broker.lifecycle.retry();
        assertEquals(0, broker.work.size());
    }

    @Test
    void brokerDoesNotStartIfItCannotListItsFormerReplicas() {
        diverge();
        broker.deleteTopic();
        broker.work();

        assertThrows(
                UncheckedIOException.class,
                () -> broker.restart(disk -> new ForwardingFileIo(disk) {
                    @Override
                    protected FileHandle wrap(Path path, FileHandle file) {
                        return file;
                    }

                    @Override
                    public List<String> list(Path directory) throws IOException {
                        if (directory.endsWith("orphans")) {
                            throw new IOException("Input/output error");
                        }
                        return super.list(directory);
                    }
                }));
    }

    @Test
    void divergedReplicaIsNotDeletedBeforeItsMarkIsDurable() {
        broker.disk.fail(
                DISK_FULL,
                2,
                attempt -> attempt.path().toString().toLowerCase(Locale.ROOT).contains("diverged"));
        diverge();
        broker.deleteTopic();
        assertEquals(List.of(), broker.advance(0));
        broker.advance(3_000);
        broker.advance(3_000);
        assertEquals(1, orphans().size());
    }

    @Test
    void closedRecoveryDoesNothing() {
        halt();
        broker.lifecycle.close();
        assertEquals(List.of("close"), broker.advance(1_000));
    }

    @Test
    void workerThatHasShutDownClosesTheRecovery() {
        broker.isWorkerClosed = true;
        halt();
        broker.isWorkerClosed = false;
        halt();
        assertEquals(List.of(), broker.halts().reports());
    }

    @Test
    void haltedReplicasAreReportedFirst() {
        halt();
        broker.advance(1_000);
        RaftGroupId other = new RaftGroupId(2);
        broker.commit(MetadataRecords.partitionCreated(TOPIC, new PartitionImage(1, other, List.of(SELF))));
        broker.work();
        broker.halts().onHalted(new Halt(broker.logs.log(other), "a bug", COMMITTED, false));
        broker.work();
        assertTrue(broker.halts().reports().getFirst().contains("t-1"));
    }

    @Test
    void replayedCreationAfterAnInterruptedRebuildGivesNoVote() {
        keepHalting();
        broker.failures.put("forget", DISK_FULL);
        broker.respond(released());
        broker.failures.clear();
        broker.tasks.put(GROUP, ReplicaTask.CREATE);
        broker.restart();

        assertEquals(REBUILD.subList(1, 4), broker.work());
        assertNotEquals(Configuration.INITIAL_LOG_ID, broker.log().descriptor().logId());
    }

    @Test
    void brokerDoesNotStartWithADivergedMetadataLog() throws IOException {
        broker.logs.create(List.of(
                new GroupDescriptor(RaftGroupId.METADATA, "__metadata", new UUID(0, 1), 0, SELF, Configuration.EMPTY)));
        for (boolean hasDiverged : List.of(false, true)) {
            broker.restart();
            broker.halts()
                    .onHalted(new Halt(broker.logs.log(RaftGroupId.METADATA), "a conflict", COMMITTED, hasDiverged));
        }
        var failure = assertThrows(UncheckedIOException.class, broker::restart);
        assertTrue(failure.getMessage().contains("Keep this data directory"), failure::getMessage);
    }

    @Test
    void requestedRebuildSkipsTheReopeningsOnceADay() {
        RaftGroup group = (RaftGroup) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RaftGroup.class}, (_, method, arguments) -> {
                    switch (method.getName()) {
                        case "execute" -> ((Runnable) arguments[0]).run();
                        case "halt" -> broker.halts().onHalted(new Halt(broker.log(), "lost", COMMITTED, false));
                        default -> {}
                    }
                    return GROUP;
                });
        halt();
        broker.halts().rebuild(group, "lost");
        broker.work();
        assertEquals(1, broker.halts().halts(), "it has halted already");
        broker.advance(1_000);

        broker.halts().rebuild(group, "lost");
        broker.work();
        broker.advance(0);
        assertEquals(REBUILD, broker.respond(released()));
        broker.halts().rebuild(group, "lost");
        broker.work();
        assertEquals(2, broker.halts().halts());
    }
}
