package dev.balsa.broker.queue.leader;

import static dev.balsa.broker.queue.leader.QueueAck.Type.ACCEPT;
import static dev.balsa.broker.queue.leader.QueueAck.Type.REJECT;
import static dev.balsa.broker.queue.leader.QueueAck.Type.RELEASE;
import static dev.balsa.broker.queue.leader.QueueAck.Type.RENEW;
import static dev.balsa.broker.queue.leader.QueueFixture.ID;
import static dev.balsa.broker.queue.leader.QueueFixture.LOCK_MS;
import static dev.balsa.broker.queue.leader.QueueFixture.ORDERED;
import static dev.balsa.broker.queue.leader.QueueFixture.UNORDERED;
import static dev.balsa.broker.queue.leader.QueueFixture.offsets;
import static dev.balsa.broker.queue.leader.QueueFixture.receipts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.queue.leader.QueueFixture.Receipt;
import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordCursor;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** How a partition's leader runs a queue through failures, limits and option changes. */
class QueueLeaderTest {
    private final QueueFixture queue = new QueueFixture(UNORDERED);
    private final ReplicaFixture replica = queue.replica;

    private void expectNext(Long... expected) {
        assertEquals(List.of(expected), offsets(queue.receive(100)));
    }

    private Receipt holdFirstOf(String keys) {
        queue.produce(keys);
        return queue.receive(1).getFirst();
    }

    @Test
    void callsShareOneEntryAndCompleteAfterItsCommit() {
        queue.configure(ORDERED);
        Receipt first = holdFirstOf("aa");
        long before = queue.lastIndex();
        var acquisition = queue.start("", 1);
        var ack = queue.start("", 0, first.ack(ACCEPT, 0));
        replica.group.run();
        assertFalse(acquisition.isDone() || ack.isDone());
        assertEquals(List.of(1L), offsets(receipts(queue.await(acquisition))));
        assertEquals(before + 1, queue.lastIndex());
    }

    @Test
    void repeatedAcknowledgementSucceedsAtTheNextLeader() {
        Receipt held = holdFirstOf("a");
        assertEquals("ok", queue.ack(held, ACCEPT));
        queue.failOver();
        assertEquals("ok", queue.ack(held, ACCEPT));
        assertEquals("finished", queue.ack(held, RELEASE));
        assertEquals(1, queue.stats().accepted());
    }

    @Test
    void lockDoesNotExpireUnderAnUncommittedAccept() {
        var ack = queue.start("", 0, holdFirstOf("a").ack(ACCEPT, 0));
        replica.group.run();
        var rival = queue.start("", 1);
        queue.advanceMs(LOCK_MS);
        assertEquals(Map.of(), ack.resultNow().ackFailures());
        assertEquals(List.of(), rival.resultNow().acquired());
    }

    @Test
    void renewalWritesNothingButNeedsAMajority() {
        Receipt held = holdFirstOf("a");
        long before = queue.lastIndex();
        replica.group.confirmsReads(false);
        var renewal = queue.start("", 0, held.ack(RENEW, 0));
        queue.settle();
        assertFalse(renewal.isDone());
        queue.advanceMs(1);
        replica.group.acknowledgeHeartbeat();
        assertEquals(Map.of(), renewal.resultNow().ackFailures());
        assertEquals(before, queue.lastIndex());
    }

    @Test
    void abandonedAcquisitionDoesNotCount() {
        queue.produce("a");
        var call = queue.start("", 1);
        replica.group.run();
        call.cancel(false);
        queue.settle();
        assertEquals(1, queue.receive(1).getFirst().count());
    }

    @Test
    void membersHoldPartsOfOneBatch() {
        queue.produce("abcd");
        queue.await(queue.start("one", 2));
        queue.await(queue.start("two", 2));
        assertEquals("redelivered", queue.ack("one", QueueAck.byHolder(0, 2, ACCEPT)));
        var pending = queue.start("one", 2);
        queue.await(queue.queues.releaseHolder(ID, "one", true));
        assertEquals(List.of(), pending.resultNow().acquired());
        expectNext(0L, 1L);
        queue.failOver();
        expectNext(2L, 3L);
    }

    @Test
    void keyOrderWaitsForTheLockOfAMemberThatMayBeWorking() {
        queue.configure(ORDERED);
        queue.produce("aa");
        queue.await(queue.start("one", 2));
        queue.await(queue.queues.releaseHolder(ID, "one", true));
        queue.failOver();
        expectNext();
        queue.advanceMs(LOCK_MS);
        expectNext(0L);
    }

    @Test
    void modesLimitRecordsAndBytes() throws InvalidBatchException {
        queue.produce("abcd", CompressionType.GZIP);
        queue.produce("abcd", CompressionType.GZIP);
        QueueResult whole = queue.await(queue.queues.acknowledgeAndAcquire(
                new QueueRequest(ID, QueueRequest.Caller.of(""), List.of(), 1, 1, QueueRequest.Mode.WHOLE_BATCHES)));
        assertEquals(4, receipts(whole).size());
        assertTrue(RecordBatch.of(whole.batches().getFirst()).isCompressed());
        QueueResult cut = queue.await(queue.queues.acknowledgeAndAcquire(
                new QueueRequest(ID, QueueRequest.Caller.of(""), List.of(), 9, 200, QueueRequest.Mode.UNCOMPRESSED)));
        assertEquals(List.of(4L, 5L), offsets(receipts(cut)));
        assertFalse(RecordBatch.of(cut.batches().getFirst()).isCompressed());
    }

    @Test
    void wrongClockNeitherEndsNorProlongsADelay() {
        Receipt held = holdFirstOf("a");
        long nowMs = replica.clock.millis();
        replica.clock.setWallMs(2 * nowMs);
        queue.ack("", held.ack(RELEASE, 60_000));
        replica.clock.setWallMs(3 * nowMs);
        queue.advanceMs(1);
        expectNext();
        replica.clock.setWallMs(nowMs);
        queue.failOver();
        queue.advanceMs(59_000);
        expectNext();
        queue.advanceMs(1_000);
        expectNext(0L);
    }

    @Test
    void hotKeyFillsTheLimitWithoutStoppingRedeliveries() {
        queue.configure(ORDERED);
        Receipt held = holdFirstOf("a".repeat(RecordSelector.MAX_UNFINISHED) + "b");
        expectNext();
        assertEquals(9_999, queue.stats().blocked());
        assertTrue(queue.stats().problem().orElseThrow().contains("10000 have the key of the record at offset 0"));
        queue.ack("", held.ack(RELEASE, 0));
        queue.ack(queue.receive(9).getFirst(), ACCEPT);
        expectNext(1L, 10_000L);
        assertEquals(Optional.empty(), queue.stats().problem());
    }

    @Test
    void heldRecordDoesNotLimitTheDistanceAndLargeRoundsAreSplit() {
        holdFirstOf("a");
        for (int i = 0; i < 2; i++) {
            queue.produce("b".repeat(6_000));
            queue.await(queue.start(
                    "",
                    0,
                    queue.receive(6_000).reversed().stream()
                            .map(receipt -> receipt.ack(ACCEPT, 0))
                            .toArray(QueueAck[]::new)));
        }
        assertEquals(12_000, queue.stats().accepted());
        assertTrue(replica.group.entries().stream()
                .allMatch(entry -> entry.kind() != QueuePayload.KIND || entry.sizeBytes() < 16 << 10));
    }

    @Test
    void deletedRecordBlocksItsKeyWhileItIsLocked() {
        queue.configure(ORDERED);
        Receipt held = holdFirstOf("aba");
        queue.deleteBefore(2);
        assertEquals(1, queue.stats().expired());
        expectNext();
        queue.failOver();
        expectNext();
        assertEquals("ok", queue.ack(held, ACCEPT));
        expectNext(2L);
    }

    @Test
    void unusedQueueCountsDeletedRecordsWithoutAnEntry() {
        queue.produce("abc");
        queue.deleteBefore(2);
        queue.advanceMs(500);
        QueueStats stats = queue.stats();
        assertEquals(
                List.of(2L, 1L, 2L, 500L),
                List.of(stats.startOffset(), stats.backlog(), stats.expired(), stats.oldestAgeMs()));
        assertEquals(0, replica.queueMemory.stateBytes());
    }

    @Test
    void compactionRemovesReleasedRecordsAndWholeBatches() throws InvalidBatchException, IOException {
        queue.produce("ab");
        queue.produce("abcde");
        queue.receive(4).forEach(receipt -> queue.ack("", receipt.ack(RELEASE, 0)));
        List<Entry> entries = new ArrayList<>(replica.group.entries());
        RecordBatch sparse = new RecordCursor(RecordBatch.of(EntryFrame.payload(entries.get(2))), new Decompressor())
                .retain(record -> record.offset() % 2 == 0, _ -> {
                    throw new AssertionError("the batch is not compressed");
                });
        entries.set(1, replica.group.factory().noop(entries.getFirst(), 2, 1));
        ByteBuffer frame = ByteBuffer.allocate(
                        EntryFrame.HEADER_BYTES + Objects.requireNonNull(sparse).sizeBytes())
                .put(entries.get(2).frame(), 0, EntryFrame.HEADER_BYTES)
                .put(sparse.bytes());
        entries.set(2, new Entry(3, 1, EntryKind.DATA, frame.array(), null));
        replica.group.log().store(entries);
        replica.group.storeTo(queue.lastIndex());
        queue.failOver();
        expectNext(2L, 4L, 6L);
        assertEquals(3, queue.stats().expired());
        assertEquals(3, queue.stats().backlog());
    }

    @Test
    void abortedRecordsAreSkipped() {
        for (int producer = 1; producer <= 3; producer++) {
            replica.produce(Batches.transactional(producer, 0, 0), Acks.QUORUM);
        }
        queue.await(replica.mark(1, 0, false));
        expectNext();
        var watch = queue.queues.watch(ID, 1);
        queue.await(replica.mark(3, 0, false));
        assertFalse(watch.isDone());
        queue.await(replica.mark(2, 0, true));
        assertTrue(watch.isDone());
        expectNext(1L);
        assertEquals(1, queue.stats().backlog());
    }

    @Test
    void slowReadDelaysNoAcknowledgementAndIsNotRepeated() {
        queue.configure(ORDERED);
        Receipt held = holdFirstOf("a");
        queue.produce("aaa");
        replica.group.storeTo(queue.lastIndex());
        var waiting = queue.start("", 1);
        queue.commit();
        var ack = queue.start("", 1, held.ack(ACCEPT, 0));
        queue.commit();
        assertTrue(ack.isDone());
        assertFalse(waiting.isDone());
        Receipt next = receipts(queue.await(waiting)).getFirst();
        replica.group.log().breakReads();
        queue.ack(next, ACCEPT);
        expectNext(2L);
    }

    @Test
    void unreadableRecordsAreReportedAndKept() {
        queue.produce("a");
        replica.group.storeTo(queue.lastIndex());
        replica.group.log().breakReads();
        for (int i = 0; i < 5; i++) {
            assertNotNull(queue.await(queue.start("", 1)).acquireFailure());
            queue.advanceMs(1_000);
        }
        assertTrue(queue.stats().problem().orElseThrow().startsWith("offset 0 cannot be read"));
        assertEquals(1, queue.stats().backlog());
    }

    @Test
    void watchesWriteNothingAndWakeOnePerRecord() {
        var first = queue.queues.watch(ID, 1);
        var second = queue.queues.watch(ID, 1);
        expectNext();
        replica.group.tick(replica.clock);
        assertTrue(replica.group.nextTick(replica.clock).isIdle());
        queue.produce("a");
        assertTrue(first.isDone());
        assertFalse(second.isDone());
        queue.advanceMs(50);
        assertTrue(second.isDone());
        assertEquals(2, queue.lastIndex());
    }

    @Test
    void watchFiresIfReadsKeepFailing() {
        replica.queueMemory.records.add(1L << 40);
        var watch = queue.queues.watch(ID, 1);
        queue.produce("a");
        assertFalse(watch.isDone());
        for (int i = 0; i < 5; i++) {
            queue.advanceMs(1_000);
        }
        assertTrue(watch.isDone());
        replica.queueMemory.records.add(-(1L << 40));
    }

    @Test
    void deadLetterFollowsTheCommitAndSurvivesFailures() {
        var _ = queue.start("", 0, holdFirstOf("ab").ack(REJECT, 0));
        replica.group.run();
        assertEquals(List.of(), queue.attempts);
        queue.settle();
        queue.failOver();
        assertEquals("cause 0", queue.attempts.get(1).deadLetter().cause());
        queue.attempts.get(1).done().completeExceptionally(new IOException("too large"));
        queue.ack(queue.receive(1).getFirst(), REJECT);
        queue.advanceMs(200);
        assertEquals(1, queue.attempts.get(2).deadLetter().offset());
        queue.attempts.get(2).done().complete(null);
        queue.settle();
        assertEquals(1, queue.stats().deadLettered());
        assertTrue(queue.stats().problem().orElseThrow().contains("too large"));

        queue.deleteBefore(2);
        queue.failOver();
        assertEquals(1, queue.stats().lostDeadLetters());
    }

    @Test
    void recordIsDroppedOnlyOnConfirmedOptions() {
        QueuePolicy dropping =
                Copy.of(UNORDERED).with(QueuePolicy::deadLetterTopic, "").build();
        queue.configure(dropping);
        replica.retention.delayConfirmation().complete(false);
        assertEquals("ok", queue.ack(holdFirstOf("ab"), REJECT));
        var confirmation = replica.retention.delayConfirmation();
        queue.advanceMs(1_000);
        queue.configure(UNORDERED);
        confirmation.complete(true);
        queue.settle();
        assertEquals(1, queue.attempts.size());

        queue.configure(dropping);
        queue.ack(queue.receive(1).getFirst(), REJECT);
        assertEquals(1, queue.stats().dropped());
    }

    @Test
    void stateIsDroppedOnlyOnConfirmedMetadata() {
        Receipt held = holdFirstOf("ab");
        replica.retention.delayConfirmation().complete(false);
        queue.configure();
        assertEquals(
                ErrorReason.UNKNOWN_GROUP, queue.failure(queue.start("", 1)).reason());
        queue.configure(UNORDERED);
        assertEquals("ok", queue.ack(held, ACCEPT));

        replica.retention.delayConfirmation().complete(true);
        queue.configure();
        assertEquals(0, replica.queueMemory.stateBytes());
    }

    @Test
    void deletionLogsTheOffsetsOfUnwrittenDeadLetters() {
        queue.produce("abc");
        queue.ack(queue.receive(3).get(1), REJECT);
        Logger logger = (Logger) LoggerFactory.getLogger(QueueLeader.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            queue.configure();
        } finally {
            logger.detachAppender(log);
        }
        assertTrue(
                log.list.stream().anyMatch(event -> event.getFormattedMessage().endsWith("at offsets [1-1]")));
    }

    @Test
    void resetWaitsForLocksAndInvalidatesReceipts() {
        Receipt held = holdFirstOf("a");
        assertEquals(
                ErrorReason.GROUP_NOT_EMPTY,
                queue.failure(queue.queues.reset(ID, 0, false)).reason());
        queue.ack(held, ACCEPT);
        assertEquals(new PartitionQueues.Moved(1, 0), queue.await(queue.queues.reset(ID, -5, true)));
        expectNext();
        queue.await(queue.queues.reset(ID, 0, false));
        expectNext(0L);
        assertEquals("redelivered", queue.ack(held, ACCEPT));
    }

    @Test
    void startBeyondTheEndSkipsNoNewRecord() {
        queue.configure(Copy.of(UNORDERED).with(QueuePolicy::startOffset, 2L).build());
        queue.produce("abc");
        queue.failOver();
        expectNext(0L, 1L, 2L);
    }

    @Test
    void fullDiskFailsCallsUntilTheEntryIsAdmitted() {
        queue.produce("a");
        replica.group.rejectProposals(RejectReason.DISK_FULL);
        assertEquals(ErrorReason.DISK_FULL, queue.failure(queue.start("", 1)).reason());
        assertEquals(ErrorReason.DISK_FULL, queue.failure(queue.start("", 1)).reason());
        assertEquals(0, queue.stats().locked());
        assertTrue(queue.stats().problem().orElseThrow().contains("too full"));
        assertEquals(replica.queueMemory.maxStateBytes(), replica.queueMemory.records.freeBytes());
        replica.group.rejectProposals(null);
        queue.advanceMs(1_000);
        assertEquals(Optional.empty(), queue.stats().problem());
        assertEquals(1, queue.receive(1).getFirst().count());
    }

    @Test
    void thousandGroupsProgressWithinTheBudgets() {
        queue.configure(LongStream.range(0, 1_000)
                .mapToObj(id -> Copy.of(ORDERED).with(QueuePolicy::queueId, id).build())
                .toArray(QueuePolicy[]::new));
        queue.produce("a".repeat(1_500));
        QueueMemory memory = replica.queueMemory;
        for (QueuePolicy policy : replica.queues) {
            QueueRequest request = new QueueRequest(
                    policy.queueId(), QueueRequest.Caller.of(""), List.of(), 1, 1, QueueRequest.Mode.RECORD_LIMIT);
            if (queue.await(queue.queues.acknowledgeAndAcquire(request))
                    .acquired()
                    .isEmpty()) {
                queue.advanceMs(1_000);
                assertEquals(
                        1,
                        queue.await(queue.queues.acknowledgeAndAcquire(request))
                                .acquired()
                                .size());
            }
            assertTrue(memory.records.freeBytes() > -(1 << 20));
        }
        assertTrue(memory.stateBytes() < 1.1 * (double) memory.maxStateBytes());
        replica.group.halt();
        assertEquals(0, memory.stateBytes());
        assertEquals(memory.maxStateBytes(), memory.records.freeBytes());
    }

    @Test
    void deadLettersInFlightAreChargedForTheirBatchEvenAfterTheLeaderHasGone() throws InvalidBatchException {
        QueueMemory.Budget budget = replica.queueMemory.records;
        long freeBytes = budget.freeBytes();
        queue.produce("a".repeat(1_000));
        queue.ack(queue.receive(1).getFirst(), QueueAck.Type.REJECT);
        replica.group.follow(2, 2);
        queue.settle();

        QueueFixture.Attempt attempt = queue.attempts.getFirst();
        assertTrue(
                freeBytes - budget.freeBytes() > 1_000L * attempt.deadLetter().sizeBytes());
        assertEquals(0, attempt.deadLetter().decode().offset());
        attempt.done().complete(null);
        assertEquals(freeBytes, budget.freeBytes());
    }
}
