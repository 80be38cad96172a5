package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.broker.partition.fetch.ReadPools;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.state.TestStates;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.ResultCaptor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.testing.Copy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads return only committed records, from memory or segments, and only on a leader with a valid lease. */
class ReadTest {
    private static final PartitionSettings TWO_WAITERS = Copy.of(PartitionSettings.DEFAULT)
            .with(PartitionSettings::maxQueuedBytes, 8 << 20)
            .with(PartitionSettings::maxOpenTransactions, 10)
            .with(PartitionSettings::producerExpiryMs, 1_000_000)
            .with(PartitionSettings::maxFetchWaiters, 2)
            .with(PartitionSettings::saveEveryEntries, 100)
            .with(PartitionSettings::saveEveryNanos, 100)
            .build();

    private final ReplicaFixture fixture = new ReplicaFixture(TWO_WAITERS);

    @Test
    void uncommittedRecordsAreInvisible() {
        fixture.group.leadReady(1);
        append("a", "b", "c");
        fixture.group.durableAll();
        fixture.group.commitTo(2);
        ReadOutcome.Found found = found(fixture.read(0));
        assertEquals(List.of(0L), baseOffsets(found));
        assertEquals(1, found.highWatermark());
        assertEquals(1, found.nextOffset());
        assertEquals(List.of(), baseOffsets(found(fixture.read(1))));
        Failure uncommitted = failure(fixture.read(2));
        assertEquals(ErrorReason.OFFSET_OUT_OF_RANGE, uncommitted.reason());
        assertEquals("3", uncommitted.metadata().get("log_end_offset"));
    }

    /** The writes of a follower without readers need not stay cached. */
    @Test
    void onlyLeaderLogExpectsReaders() {
        fixture.group.leadReady(1);
        assertTrue(fixture.group.log().servesReaders());
        fixture.group.follow(2, 3);
        assertFalse(fixture.group.log().servesReaders());
    }

    /** Another thread writes the segments; read results must not depend on its progress. */
    @Test
    void segmentsAreReadUpToTheHighWatermarkOnly() {
        fixture.group.leadReady(1);
        append("a", "b", "c");
        fixture.group.commitTo(2);
        fixture.group.storeTo(4);
        ResultCaptor<ReadOutcome> read = fixture.read(0);
        fixture.runColdReads();
        assertEquals(List.of(0L), baseOffsets(found(read)));
    }

    @Test
    void onlyReadsFarBehindUseTheBacklogPool() {
        fixture.group.leadReady(1);
        append("a", "b", "c", "d");
        fixture.group.commitAll();
        fixture.group.storeTo(4);
        fixture.group.log().sizeBytes = 5 << 20;
        fixture.read(1);
        assertEquals(1, fixture.coldReads.size());
        assertEquals(0, fixture.backlogReads);
        fixture.read(0);
        assertEquals(1, fixture.backlogReads);
    }

    @Test
    void newRecordsComeFromMemoryAndOldOnesFromSegments() {
        fixture.group.leadReady(1);
        append("a", "b", "c", "d");
        fixture.group.commitAll();
        fixture.group.storeTo(3);
        ResultCaptor<ReadOutcome> old = fixture.read(0);
        assertFalse(old.isDone());
        fixture.runColdReads();
        assertEquals(List.of(0L, 1L), baseOffsets(found(old)));
        assertEquals(List.of(2L, 3L), baseOffsets(found(fixture.read(2))));
    }

    @Test
    void offsetInTheMiddleOfABatchGetsTheWholeBatch() {
        fixture.group.leadReady(1);
        fixture.produce(Batches.plain("a", "b", "c"), Acks.NONE);
        append("d");
        fixture.group.commitAll();
        ReadOutcome.Found found = found(fixture.read(2));
        assertEquals(List.of(0L, 3L), baseOffsets(found));
        assertEquals(4, found.nextOffset());
    }

    @Test
    void responseIsBoundedButHoldsAtLeastOneBatch() {
        fixture.group.leadReady(1);
        append("a", "b", "c");
        fixture.group.commitAll();
        ReadOutcome.Found one = found(fixture.read(0, 1));
        assertEquals(List.of(0L), baseOffsets(one));
        assertEquals(1, one.nextOffset());
        int batchBytes = Batches.plain("a").sizeBytes();
        assertEquals(2, found(fixture.read(0, 2 * batchBytes + 130)).batches().size());
        ResultCaptor<ReadOutcome> nothing = new ResultCaptor<>();
        fixture.replica.read(new ReadRequest(0, 1, false, 0, Isolation.READ_UNCOMMITTED, nothing));
        fixture.group.run();
        assertEquals(List.of(), baseOffsets(found(nothing)));
    }

    @Test
    void outOfRangeErrorIncludesValidRange() {
        fixture.group.leadReady(1);
        append("a");
        fixture.group.commitAll();
        for (long offset : new long[] {-1, 2, Long.MAX_VALUE}) {
            Failure failure = failure(fixture.read(offset));
            assertEquals(ErrorReason.OFFSET_OUT_OF_RANGE, failure.reason());
            assertEquals("0", failure.metadata().get("log_start_offset"));
            assertEquals("1", failure.metadata().get("high_watermark"));
        }
    }

    @Test
    void newLeaderServesNothingBeforeItsOwnTermHasCommitted() {
        fixture.group.follow(1, 2);
        fixture.group.lead(2);
        append("a");
        assertEquals(ErrorReason.NO_LEADER, failure(fixture.read(0)).reason());
        fixture.group.commitAll();
        assertEquals(List.of(0L), baseOffsets(found(fixture.read(0))));
    }

    /** The core may know of the commit before its entries have been delivered here, after a restart. */
    @Test
    void newLeaderServesNothingBeforeItHasAppliedItsOwnTerm() {
        fixture.group.leadReady(1);
        append("a");
        fixture.group.commitAll();
        ReplicaFixture restarted =
                new ReplicaFixture(PartitionSettings.DEFAULT, fixture.states, fixture.group.entries());
        restarted.group.lead(2);
        restarted.group.commitUndelivered(3);
        assertTrue(restarted.group.mayServeReads(restarted.clock.nanos()));
        ResultCaptor<ReadOutcome> early = restarted.read(0);
        assertEquals(ErrorReason.NO_LEADER, failure(early).reason());
        restarted.group.commitAll();
        restarted.read(0);
        assertEquals(1, restarted.coldReads.size());
    }

    @Test
    void leaderWithoutItsMajorityServesNothing() {
        fixture.group.leadReady(1);
        append("a");
        fixture.group.commitAll();
        fixture.group.storeTo(2);
        ResultCaptor<ReadOutcome> inFlight = fixture.read(0);
        fixture.group.mayServeReads(false);
        fixture.runColdReads();
        ResultCaptor<ReadOutcome> later = fixture.read(0);
        fixture.runColdReads();
        assertFalse(inFlight.isDone() || later.isDone());

        fixture.clock.advanceMs(5_000);
        fixture.group.tick(fixture.clock);

        assertEquals(ErrorReason.QUORUM_LOST, failure(inFlight).reason());
        assertEquals(ErrorReason.QUORUM_LOST, failure(later).reason());
    }

    @Test
    void leaderWithoutALeaseServesEachReadThatAMajorityConfirms() {
        fixture.group.leadReady(1);
        append("a");
        fixture.group.commitAll();
        fixture.group.storeTo(2);
        append("uncommitted");
        fixture.group.mayServeReads(false);
        fixture.group.confirmsReads(true);
        ResultCaptor<ReadOutcome> confirmed = fixture.read(0);
        fixture.group.confirmsReads(false);
        ResultCaptor<ReadOutcome> unconfirmed = fixture.read(0);

        fixture.runColdReads();

        assertEquals(List.of(0L), baseOffsets(found(confirmed)));
        assertFalse(unconfirmed.isDone());
        fixture.group.follow(2, 3);
        assertEquals(ErrorReason.NOT_LEADER, failure(unconfirmed).reason());
    }

    @Test
    void followerNamesTheLeader() {
        fixture.group.follow(3, 2);
        Failure failure = failure(fixture.read(0));
        assertEquals(ErrorReason.NOT_LEADER, failure.reason());
        assertEquals(2, failure.leader().leaderId());
    }

    @Test
    void unreadableSegmentFailsRead() {
        fixture.group.leadReady(1);
        append("a");
        fixture.group.commitAll();
        fixture.group.storeTo(2);
        fixture.group.log().breakReads();
        ResultCaptor<ReadOutcome> read = fixture.read(0);
        fixture.runColdReads();
        assertEquals(ErrorReason.NO_LEADER, failure(read).reason());
    }

    @Test
    void waiterWakesWhenEnoughHasCommitted() {
        fixture.group.leadReady(1);
        List<String> events = new ArrayList<>();
        await(1, events);
        append("a");
        assertEquals(List.of(), events);
        fixture.group.commitAll();
        assertEquals(List.of("ready"), events);
        await(10_000, events);
        append("b");
        fixture.group.commitAll();
        assertEquals(List.of("ready"), events);
        fixture.clock.advanceMs(5_000);
        fixture.group.tick(fixture.clock);
        assertEquals(List.of("ready", "ready"), events);
    }

    @Test
    void controlEntriesWakeNoWaiters() {
        fixture.group.leadReady(1);
        List<String> events = new ArrayList<>();
        await(1, events);
        fixture.group.receive(List.of(fixture.group
                .factory()
                .noop(fixture.group.entries().getLast(), fixture.group.entries().size() + 1, 1)));
        fixture.group.commitAll();
        assertEquals(List.of(), events);
    }

    @Test
    void waiterWithStaleHighWatermarkWakesImmediately() {
        fixture.group.leadReady(1);
        append("a");
        fixture.group.commitAll();
        List<String> events = new ArrayList<>();
        fixture.replica.awaitCommit(waiter(1, events), 0, Isolation.READ_UNCOMMITTED);
        fixture.group.run();
        assertEquals(List.of("ready"), events);
    }

    @Test
    void leadershipLossWakesAllWaiters() {
        fixture.group.leadReady(1);
        List<String> events = new ArrayList<>();
        await(1, events);
        fixture.replica.awaitBarrier(
                fixture.clock.inMs(100), () -> events.add("passed"), failure -> events.add("" + failure.reason()));
        fixture.group.run();
        fixture.group.follow(2, 3);
        assertEquals(List.of("NOT_LEADER", "ready"), events);
    }

    @Test
    void waitersAreBounded() {
        fixture.group.leadReady(1);
        List<String> events = new ArrayList<>();
        await(1, events);
        await(1, events);
        await(1, events);
        assertEquals(List.of("THROTTLED"), events);
    }

    @Test
    void barrierNeedsFreshQuorumAndCommitOfEarlierEntries() {
        fixture.group.leadReady(1);
        append("acknowledged on the leader's disk");
        fixture.group.acknowledgeHeartbeat();
        List<String> events = new ArrayList<>();
        fixture.replica.awaitBarrier(
                fixture.clock.inMs(1_000), () -> events.add("passed"), failure -> events.add("" + failure.reason()));
        fixture.group.run();
        fixture.group.acknowledgeHeartbeat();
        fixture.group.commitTo(1);
        assertEquals(List.of(), events, "the round was sent before the call");
        fixture.group.tick(fixture.clock);
        fixture.group.acknowledgeHeartbeat();
        fixture.group.tick(fixture.clock);
        assertEquals(List.of(), events, "an entry from before the call is not committed");
        fixture.group.commitAll();
        assertEquals(List.of("passed"), events);
    }

    /** Followers with full disks respond to heartbeats, but store records only ahead of a control entry. */
    @ParameterizedTest
    @EnumSource(names = {"LEADER", "QUORUM"})
    void barrierWaitsForStalledRecordsOnlyIfTheyWereAcknowledged(Acks acks) {
        fixture.group.leadReady(1);
        fixture.produce(Batches.plain("dropped by the followers"), acks);
        fixture.group.durableAll();
        List<String> events = new ArrayList<>();
        fixture.replica.awaitBarrier(
                fixture.clock.inMs(5_000), () -> events.add("passed"), failure -> events.add("" + failure.reason()));
        fixture.group.run();
        for (int i = 0; i < 8; i++) {
            fixture.clock.advanceMs(100);
            fixture.group.tick(fixture.clock);
            fixture.group.acknowledgeHeartbeat();
        }
        assertEquals(acks == Acks.LEADER ? List.of() : List.of("passed"), events);
        assertEquals(acks == Acks.LEADER ? 3 : 2, fixture.group.status().lastIndex(), "one no-op, and only if needed");
        fixture.group.commitAll();
        assertEquals(List.of("passed"), events);
    }

    @Test
    void barrierTimesOutWithoutQuorum() {
        fixture.group.leadReady(1);
        List<String> events = new ArrayList<>();
        fixture.replica.awaitBarrier(
                fixture.clock.inMs(1_000), () -> events.add("passed"), failure -> events.add("" + failure.reason()));
        fixture.group.run();
        fixture.clock.advanceMs(1_000);
        fixture.group.tick(fixture.clock);
        assertEquals(List.of("QUORUM_LOST"), events);
    }

    @Test
    void timestampsAreSearchedInSegmentsAndThenInMemory() {
        fixture.group.leadReady(1);
        append("a", "b");
        fixture.group.commitAll();
        assertEquals(0, offsetForTimestamp(Batches.TIME_MS));
        fixture.group.storeTo(2);
        assertEquals(0, offsetForTimestamp(Batches.TIME_MS - 1));
        assertEquals(-1, offsetForTimestamp(Batches.TIME_MS + 1));
    }

    @Test
    void fullPoolOfColdReadsThrottles() {
        ReplicaFixture full = new ReplicaFixture();
        List<Failure> failures = new ArrayList<>();
        Executor rejecting = task -> {
            throw new RejectedExecutionException();
        };
        full.group.leadReady(1);
        full.produce(Batches.plain("a"), Acks.NONE);
        full.group.commitAll();
        PartitionLeadership leadership = new PartitionLeadership(full.replica.partition());
        leadership.update(full.group.status());
        ReadPath reads = new ReadPath(
                full.group,
                full.group.log(),
                full.replica.partition(),
                leadership,
                new TestStates(1).state,
                PartitionSettings.DEFAULT,
                full.clock,
                ReadPools.of(rejecting));
        full.group.entries().forEach(reads::onCommitted);
        reads.offsetForTimestamp(0, Isolation.READ_UNCOMMITTED, offset -> {}, failures::add, () -> {});
        assertEquals(ErrorReason.THROTTLED, failures.getFirst().reason());
    }

    private void append(String... values) {
        for (String value : values) {
            fixture.produce(Batches.plain(value), Acks.NONE);
        }
    }

    private void await(long minBytes, List<String> events) {
        fixture.replica.awaitCommit(
                waiter(minBytes, events), fixture.replica.view().highWatermark(), Isolation.READ_UNCOMMITTED);
        fixture.group.run();
    }

    @Test
    void longPollDoesNotKeepAnIdlePartitionTicking() {
        fixture.group.leadReady(1);
        fixture.group.tick(fixture.clock);
        fixture.replica.awaitCommit(waiter(1, new ArrayList<>()), 0, Isolation.READ_UNCOMMITTED);
        fixture.group.run();
        fixture.clock.advanceMs(50);
        fixture.group.tick(fixture.clock);

        long sleepMs = fixture.group.nextTick(fixture.clock).delayNanos() / 1_000_000;

        assertTrue(sleepMs >= 1_000 && sleepMs < 5_000, () -> "sleeps " + sleepMs + " ms");
    }

    private CommitWaiter waiter(long minBytes, List<String> events) {
        return new CommitWaiter(minBytes, fixture.clock.inMs(5_000), new CommitWaiter.Listener() {
            @Override
            public void onReady() {
                events.add("ready");
            }

            @Override
            public void onRejected(Failure failure) {
                events.add("" + failure.reason());
            }
        });
    }

    private long offsetForTimestamp(long timestampMs) {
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

    private static ReadOutcome.Found found(ResultCaptor<ReadOutcome> result) {
        ReadOutcome.Found found = result.get(ReadOutcome.Found.class);
        for (ByteBuffer batch : found.batches()) {
            assertTrue(view(batch).nextOffset() <= found.highWatermark(), "a batch ends beyond the high watermark");
            assertTrue(batch.hasArray(), "protobuf copies off-heap buffers in 4 KiB chunks");
        }
        return found;
    }

    private static Failure failure(ResultCaptor<ReadOutcome> result) {
        return result.get(ReadOutcome.Failed.class).failure();
    }

    private static List<Long> baseOffsets(ReadOutcome.Found found) {
        return found.batches().stream().map(batch -> view(batch).baseOffset()).toList();
    }

    private static RecordBatch view(ByteBuffer batch) {
        try {
            return RecordBatch.of(batch);
        } catch (InvalidBatchException e) {
            throw new AssertionError(e);
        }
    }
}
