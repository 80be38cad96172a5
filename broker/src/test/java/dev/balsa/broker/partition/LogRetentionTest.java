package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.replication.retention.ControlLog;
import dev.balsa.broker.replication.retention.LogRetention;
import dev.balsa.broker.replication.retention.RemoteLog;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.FakeLogMaintenance;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.ResultCaptor;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** Retention in a partition replica: control entries, segment pinning and the effect on reads. */
class LogRetentionTest {
    private static final RetentionPolicy POLICY =
            new RetentionPolicy(1_000, -1, FakeLogMaintenance.SEGMENT_BYTES, 60_000);

    private final ReplicaFixture fixture = new ReplicaFixture();
    private final FakeLogMaintenance maintenance = fixture.group.log();

    private void append(int records) {
        for (int i = 0; i < records; i++) {
            fixture.produce(Batches.plain("r" + i), Acks.NONE);
        }
        fixture.group.commitAll();
    }

    private void tickAfterMs(long ms) {
        fixture.clock.advanceMs(ms);
        fixture.group.tick(fixture.clock);
    }

    private long expiredMs() {
        return fixture.clock.millis() - POLICY.retentionMs() - 1;
    }

    private List<Entry> controls() {
        return fixture.group.entries().stream()
                .filter(entry -> entry.kind() == ControlKinds.ROLL || entry.kind() == ControlKinds.LOG_START)
                .toList();
    }

    @Test
    void pollsThatAreOutOfStepSettleAfterOneSleep() {
        tickAfterMs(1_000);
        tickAfterMs(600);
        long sleepNanos = fixture.group.nextTick(fixture.clock).delayNanos();
        assertNotEquals(Long.MAX_VALUE, sleepNanos, "the pin has skipped its poll");

        tickAfterMs(sleepNanos / 1_000_000);

        assertEquals(Long.MAX_VALUE, fixture.group.nextTick(fixture.clock).delayNanos());
    }

    @Test
    void idleLeaderSkipsChecksOnlyWhileNothingExpiresSoon() {
        long checkMs = TestRetention.SETTINGS.checkIntervalMs();
        fixture.group.leadReady(1);
        append(5);
        fixture.retention.policy(
                new RetentionPolicy(40 * checkMs, -1, FakeLogMaintenance.SEGMENT_BYTES, 100 * checkMs));
        maintenance.closedSegment(3, fixture.clock.millis());
        LogRetention retention = new LogRetention(
                fixture.group,
                fixture.group.log(),
                new ControlLog() {
                    @Override
                    public boolean isIdle() {
                        return true;
                    }

                    @Override
                    public void append(EntryKind kind, byte[] payload) {
                        throw new AssertionError("nothing has expired");
                    }
                },
                fixture.retention.dependencies(fixture.clock),
                LogRetention.Compaction.NONE,
                RemoteLog.NONE);
        LongSupplier sleepMs = () -> {
            retention.tick(fixture.clock.nanos());
            return retention.sleepNanos(fixture.clock.nanos()) / 1_000_000;
        };
        assertEquals(30 * checkMs, sleepMs.getAsLong());

        fixture.group.storeTo(fixture.group.entries().size());
        assertEquals(checkMs, sleepMs.getAsLong(), "the log has changed since the check");

        maintenance.closedSegment(3, fixture.clock.millis());
        fixture.clock.advanceMs(30 * checkMs);
        assertEquals(checkMs, sleepMs.getAsLong(), "a segment expires soon");
    }

    // ---- control entries ----

    @Test
    void leaderProposesPlanAndRechecksOnlyOnceItIsStored() {
        fixture.group.leadReady(1);
        append(5);
        fixture.retention.policy(new RetentionPolicy(1_000, -1, 4 << 20, 60_000));
        maintenance.closedSegment(3, expiredMs());
        tickAfterMs(1_000);
        assertEquals(
                List.of(ControlKinds.ROLL, ControlKinds.LOG_START),
                controls().stream().map(Entry::kind).toList());
        assertEquals(4 << 20, ControlPayload.segmentBytes(controls().get(0)));
        assertEquals(3, ControlPayload.logStart(controls().get(1)));

        int checks = maintenance.checks();
        tickAfterMs(20_000);
        assertEquals(checks, maintenance.checks(), "not committed");
        fixture.group.commitAll();
        tickAfterMs(20_000);
        assertEquals(checks, maintenance.checks(), "not in segments");
        fixture.group.storeTo(fixture.group.entries().size());
        tickAfterMs(20_000);
        assertEquals(checks + 1, maintenance.checks());
        // The fake's segment size stays the same, so the check has proposed the roll again.
        fixture.group.commitAll();
        fixture.group.storeTo(fixture.group.entries().size());
        tickAfterMs(TestRetention.SETTINGS.checkIntervalMs() - 1_000);
        assertEquals(checks + 1, maintenance.checks(), "not due");
        fixture.retention.policy(new RetentionPolicy(5, 5, 1 << 20, 5));
        tickAfterMs(1_000);
        assertEquals(checks + 2, maintenance.checks(), "a policy change applies immediately");
    }

    @Test
    void segmentSizeOfANewPartitionPrecedesItsFirstRecord() {
        fixture.retention.policy(new RetentionPolicy(-1, -1, 1 << 20, 60_000));
        fixture.group.lead(1);
        fixture.produce(Batches.plain("first"), Acks.NONE);

        assertEquals(
                List.of(EntryKind.NOOP, ControlKinds.ROLL, EntryKind.DATA),
                fixture.group.entries().stream().map(Entry::kind).toList());
        assertEquals(1 << 20, ControlPayload.segmentBytes(controls().getFirst()));

        fixture.group.commitAll();
        tickAfterMs(1_000);
        assertEquals(0, maintenance.checks(), "a check would repeat the roll until it is in a segment");
    }

    @Test
    void onlyCaughtUpLeaderRunsRetention() {
        fixture.retention.policy(POLICY);
        maintenance.agedSegments(3, expiredMs());
        tickAfterMs(1_000);
        fixture.group.lead(1);
        tickAfterMs(1_000);
        assertEquals(0, maintenance.checks());
        fixture.group.commitAll();
        tickAfterMs(1_000);
        assertEquals(2, controls().size());
    }

    @Test
    void keepsRecordsUntilTheyExpire() {
        fixture.retention.policy(POLICY);
        fixture.group.leadReady(1);
        append(5);
        maintenance.agedSegments(3, fixture.clock.millis());
        tickAfterMs(POLICY.retentionMs());
        assertEquals(1, maintenance.checks());
        assertEquals(List.of(), controls());
    }

    @Test
    void deletesNothingWithoutPolicy() {
        fixture.group.leadReady(1);
        append(3);
        tickAfterMs(60_000);
        assertEquals(0, maintenance.checks());
    }

    /** Plans the deletion of three records, and returns the barrier that it waits for. */
    private CompletableFuture<Boolean> planDeletion() {
        fixture.retention.policy(POLICY);
        fixture.group.leadReady(1);
        append(5);
        CompletableFuture<Boolean> barrier = fixture.retention.delayConfirmation();
        maintenance.closedSegment(3, expiredMs());
        tickAfterMs(1_000);
        assertEquals(List.of(), controls(), "the policy is not confirmed");
        return barrier;
    }

    @Test
    void deletesOnlyWhatWasDueBeforeThePolicyWasConfirmed() {
        CompletableFuture<Boolean> barrier = planDeletion();
        maintenance.closedSegment(5, expiredMs());
        tickAfterMs(20_000);
        barrier.complete(true);
        fixture.group.run();
        assertEquals(
                List.of(3L), controls().stream().map(ControlPayload::logStart).toList());
    }

    @Test
    void deletesNothingIfThePolicyWasOutdated() {
        CompletableFuture<Boolean> barrier = planDeletion();
        fixture.retention.policy(new RetentionPolicy(-1, -1, FakeLogMaintenance.SEGMENT_BYTES, 60_000));
        barrier.complete(true);
        fixture.group.run();
        assertEquals(List.of(), controls());
    }

    @Test
    void retriesSoonIfThePolicyCannotBeConfirmed() {
        planDeletion().complete(false);
        fixture.group.run();
        assertEquals(List.of(), controls());
        fixture.retention.delayConfirmation().complete(true);
        maintenance.closedSegment(3, expiredMs());
        tickAfterMs(1_000);
        assertEquals(1, controls().size());
    }

    @Test
    void retriesRejectedProposal() {
        fixture.retention.policy(POLICY);
        fixture.group.leadReady(1);
        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        maintenance.agedSegments(0, expiredMs());
        tickAfterMs(1_000);
        assertEquals(List.of(), controls());
        fixture.group.rejectProposals(null);
        fixture.group.storeTo(fixture.group.entries().size());
        maintenance.agedSegments(0, expiredMs());
        tickAfterMs(TestRetention.SETTINGS.checkIntervalMs());
        assertEquals(1, controls().size());
    }

    // ---- segment pinning ----

    @Test
    void pinsSegmentsAfterDurableCheckpoint() {
        assertEquals(1, maintenance.retainedFromIndex(), "before the group runs");
        fixture.group.leadReady(1);
        append(4);
        for (int i = 0; i < 200; i++) {
            tickAfterMs(50);
        }
        assertEquals(5, fixture.states.load(fixture.replica.group()).appliedIndex());
        assertEquals(1, maintenance.retainedFromIndex(), "saved, but not durable");
        fixture.states.flushSoon(fixture.group.id());
        tickAfterMs(1_000);
        assertEquals(6, maintenance.retainedFromIndex());
    }

    @Test
    void snapshotTransferPinsSegmentsUpToLimit() {
        fixture.group.leadReady(1);
        append(9);
        for (int i = 0; i < 200; i++) {
            tickAfterMs(50);
        }
        fixture.states.flushSoon(fixture.group.id());
        fixture.group.pin(4, 500);
        tickAfterMs(1_000);
        assertEquals(11, maintenance.retainedFromIndex(), "an unreachable peer pins nothing");
        fixture.group.pin(4, 3);
        tickAfterMs(1_000);
        assertEquals(5, maintenance.retainedFromIndex());
        maintenance.bytesPendingDeletion(TestRetention.SETTINGS.maxPinnedBytes() + 1);
        tickAfterMs(1_000);
        assertEquals(11, maintenance.retainedFromIndex(), "a replica that does not keep up must not fill this disk");
        maintenance.bytesPendingDeletion(TestRetention.SETTINGS.maxPinnedBytes());
        tickAfterMs(1_000);
        assertEquals(5, maintenance.retainedFromIndex());
    }

    @Test
    void flushesStateWhenItBlocksDeletion() {
        fixture.group.leadReady(1);
        append(4);
        for (int i = 0; i < 200; i++) {
            tickAfterMs(50);
        }
        assertEquals(0, fixture.states.durableIndex(fixture.replica.group()), "no deletion is pending");
        maintenance.bytesPendingDeletion(1);
        tickAfterMs(1_000);
        assertEquals(5, fixture.states.durableIndex(fixture.replica.group()));
        tickAfterMs(1_000);
        assertEquals(6, maintenance.retainedFromIndex());
    }

    // ---- deleting records ----

    private record Deletion(ResultCaptor<Long> done, ResultCaptor<Failure> failed) {}

    private Deletion delete(long beforeOffset) {
        Deletion deletion = new Deletion(new ResultCaptor<>(), new ResultCaptor<>());
        fixture.replica.deleteRecords(beforeOffset, deletion.done()::accept, deletion.failed());
        fixture.group.run();
        return deletion;
    }

    private Failure readFailure(long offset) {
        return fixture.read(offset).get(ReadOutcome.Failed.class).failure();
    }

    /** The Raft host reports nothing about the proposals of a group that it is stopping. */
    @Test
    void deletionFailsIfReplicaStopsInTheSameIteration() {
        fixture.group.leadReady(1);
        append(6);
        Deletion deletion = new Deletion(new ResultCaptor<>(), new ResultCaptor<>());
        ResultCaptor<Boolean> failedBeforeStop = new ResultCaptor<>();
        fixture.replica.deleteRecords(4, deletion.done()::accept, deletion.failed());
        fixture.replicas.stop(
                fixture.group.id(),
                () -> failedBeforeStop.accept(deletion.failed().isDone()));
        fixture.group.run();
        assertEquals(true, failedBeforeStop.get());
        assertEquals(ErrorReason.LEADERSHIP_LOST, deletion.failed().get().reason());
    }

    @Test
    void deletionTakesEffectOnCommit() {
        fixture.group.leadReady(1);
        append(6);
        Deletion deletion = delete(4);
        assertFalse(deletion.done().isDone(), "not committed");
        assertEquals(0, fixture.read(0).get(ReadOutcome.Found.class).logStartOffset());
        fixture.group.commitAll();
        assertEquals(4, deletion.done().get());
        Failure below = readFailure(3);
        assertEquals(ErrorReason.OFFSET_OUT_OF_RANGE, below.reason());
        assertEquals("4", below.metadata().get("log_start_offset"));
        assertEquals(4, fixture.read(4).get(ReadOutcome.Found.class).logStartOffset());
        assertEquals(4, fixture.replica.view().logStartOffset());

        assertEquals(4, delete(2).done().get(), "the log start never decreases");
        Deletion all = delete(-1);
        fixture.group.commitAll();
        assertEquals(6, all.done().get());
        assertEquals(ErrorReason.OFFSET_OUT_OF_RANGE, delete(7).failed().get().reason());
        assertEquals(ErrorReason.OFFSET_OUT_OF_RANGE, delete(-2).failed().get().reason());
        assertEquals(6, delete(-1).done().get(), "nothing is left to delete");
    }

    @Test
    void leadershipLossMakesDeletionIndefinite() {
        fixture.group.leadReady(1);
        append(3);
        Deletion deletion = delete(2);
        fixture.group.follow(2, 2);
        assertEquals(ErrorReason.LEADERSHIP_LOST, deletion.failed().get().reason());
        assertEquals(ErrorReason.NOT_LEADER, delete(2).failed().get().reason());
    }

    /** Retention may delete a segment while a read is in flight. */
    @Test
    void readRacingWithRetentionIsOutOfRange() {
        fixture.group.leadReady(1);
        append(6);
        fixture.group.storeTo(fixture.group.entries().size());
        for (int i = 0; i < 300; i++) {
            append(1);
        }
        fixture.group.storeTo(fixture.group.entries().size());
        tickAfterMs(50);
        ResultCaptor<ReadOutcome> read = fixture.read(0);
        delete(4);
        fixture.group.commitAll();
        fixture.group.log().startOffset(4);
        fixture.runColdReads();
        assertEquals(
                ErrorReason.OFFSET_OUT_OF_RANGE,
                read.get(ReadOutcome.Failed.class).failure().reason());
    }

    // ---- offsets by timestamp ----

    private long offsetAt(long timestampMs) {
        ResultCaptor<Long> result = new ResultCaptor<>();
        fixture.replica.offsetForTimestamp(
                timestampMs,
                Isolation.READ_UNCOMMITTED,
                match -> result.accept(match.map(TimestampMatch::offset).orElse(-1L)),
                failure -> {
                    throw new AssertionError(failure);
                },
                () -> {});
        fixture.group.run();
        fixture.runColdReads();
        return result.get();
    }

    @Test
    void timestampLookupSkipsDeletedRecords() {
        fixture.group.leadReady(1);
        assertEquals(-1, offsetAt(0), "empty log");
        fixture.produce(Batches.plain("a", "b", "c", "d"), Acks.NONE);
        append(2);
        delete(2);
        fixture.group.commitAll();
        List<Long> found = new ArrayList<>();
        found.add(offsetAt(Batches.TIME_MS));
        fixture.group.storeTo(fixture.group.entries().size());
        found.add(offsetAt(Batches.TIME_MS));
        delete(4);
        fixture.group.commitAll();
        found.add(offsetAt(Batches.TIME_MS));
        delete(-1);
        fixture.group.commitAll();
        found.add(offsetAt(0));
        assertEquals(List.of(2L, 2L, 4L, -1L), found);
    }
}
