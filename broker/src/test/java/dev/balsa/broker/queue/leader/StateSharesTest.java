package dev.balsa.broker.queue.leader;

import static dev.balsa.broker.queue.leader.QueueFixture.ID;
import static dev.balsa.broker.queue.leader.QueueFixture.ORDERED;
import static dev.balsa.broker.queue.leader.QueueFixture.UNORDERED;
import static dev.balsa.broker.queue.leader.QueueFixture.offsets;
import static dev.balsa.broker.queue.leader.QueueFixture.receipts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.queue.leader.QueueFixture.Receipt;
import dev.balsa.testing.Copy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Queues and principals that compete for the memory of unfinished records. */
class StateSharesTest {
    private static final int FREE_BYTES = 4 << 20;
    private static final int QUEUES = 40;
    private static final long HOUR_MS = 3_600_000;

    private final QueueFixture queue = new QueueFixture(UNORDERED);
    private final QueueMemory memory = queue.replica.queueMemory;

    StateSharesTest() {
        memory.state.add(memory.state.freeBytes() - FREE_BYTES);
    }

    private void configure(QueuePolicy policy) {
        queue.configure(LongStream.range(0, QUEUES)
                .mapToObj(id -> Copy.of(policy).with(QueuePolicy::queueId, id).build())
                .toArray(QueuePolicy[]::new));
    }

    private List<Receipt> receive(long id, String principal, int maxRecords) {
        return receipts(queue.receive(id, new QueueRequest.Caller("", principal, false, false, _ -> {}), maxRecords));
    }

    /** Different delays make a range of each record. */
    private void postpone(long id, List<Receipt> receipts) {
        List<QueueAck> acks = receipts.stream()
                .map(receipt -> receipt.ack(QueueAck.Type.RELEASE, HOUR_MS + receipt.offset()))
                .toList();
        queue.await(queue.queues.acknowledgeAndAcquire(QueueRequest.acknowledge(id, QueueRequest.Caller.of(""), acks)));
    }

    @Test
    void acknowledgementsStayWithinWhatTheirDeliveriesHaveReserved() {
        configure(UNORDERED);
        queue.produce("a".repeat(5_000));
        List<List<Receipt>> held = new ArrayList<>();
        for (long id = 0; id < QUEUES; id++) {
            held.add(receive(id, "", 5_000));
            assertFalse(held.getLast().isEmpty());
        }
        for (int id = 0; id < QUEUES; id++) {
            postpone(id, held.get(id));
        }
        assertTrue(memory.state.freeBytes() > -FREE_BYTES / 20, memory.state.freeBytes() + " bytes are free");
    }

    @Test
    void expiredLocksGiveTheirReservationBackAndCannotExceedTheBudgetLater() {
        configure(UNORDERED);
        queue.produce("a".repeat(5_000));
        List<List<Receipt>> held = new ArrayList<>();
        for (long id = 0; id < QUEUES; id++) {
            held.add(receive(id, "", 5_000));
            queue.advanceMs(QueueFixture.LOCK_MS);
        }
        assertTrue(memory.state.freeBytes() > FREE_BYTES * 0.9, memory.state.freeBytes() + " bytes are free");
        for (int id = 0; id < QUEUES; id++) {
            postpone(id, held.get(id));
            postpone(id, receive(id, "", 5_000));
        }
        assertTrue(memory.state.freeBytes() > -FREE_BYTES / 5, memory.state.freeBytes() + " bytes are free");
    }

    @Test
    void manyQueuesOfOnePrincipalLeaveRoomForAnother() {
        configure(UNORDERED);
        queue.produce("a".repeat(5_000));
        for (long id = 1; id < QUEUES; id++) {
            postpone(id, receive(id, "User:greedy", 5_000));
        }
        assertEquals(300, receive(0, "User:modest", 300).size());
    }

    @Test
    void manyPartitionsOfOneQueueLeaveRoomForAnother() {
        for (int partition = 0; partition < 100; partition++) {
            StateShares.Share share = memory.shares.open(1);
            share.setHeldBytes(share.roomBytes());
        }
        assertTrue(memory.shares.open(2).roomBytes() >= FREE_BYTES / 8);
    }

    @Test
    void queueAtItsShareSaysSoAndContinuesWhenOthersFreeMemory() {
        queue.produce("a".repeat(1_000));
        memory.state.add(FREE_BYTES);
        postpone(ID, queue.receive(1_000));
        var watch = queue.queues.watch(ID, 1);
        assertTrue(queue.stats().problem().orElseThrow().contains("share of the broker's memory"));
        assertFalse(watch.isDone());
        memory.state.add(-FREE_BYTES);
        queue.advanceMs(1_000);
        assertTrue(watch.isDone());
        assertEquals(Optional.empty(), queue.stats().problem());
    }

    @Test
    void keysOfAnOrderThatIsTurnedOnLaterStayWithinTheBudget() {
        configure(UNORDERED);
        queue.produce("ab".repeat(2_500));
        for (long id = 0; id < QUEUES; id++) {
            receive(id, "", 1);
        }
        configure(ORDERED);
        for (long id = 0; id < QUEUES; id++) {
            assertEquals(List.of(1L), offsets(receive(id, "", 10)));
        }
        assertTrue(memory.state.freeBytes() > 0, memory.state.freeBytes() + " bytes are free");
    }

    @Test
    void idleQueueGivesItsKeysBackAndKeepsItsOrder() {
        memory.state.add(FREE_BYTES - memory.maxStateBytes());
        queue.configure(
                Copy.of(ORDERED).with(QueuePolicy::lockMs, (int) HOUR_MS).build());
        queue.produce("a".repeat(5_000) + "b");
        assertEquals(List.of(0L, 5_000L), offsets(queue.receive(10)));
        assertTrue(memory.stateBytes() > 1 << 20);
        for (int second = 0; second < 12; second++) {
            queue.advanceMs(1_000);
        }
        assertTrue(memory.stateBytes() < 10_000, memory.stateBytes() + " bytes are used");
        queue.produce("bac");
        assertEquals(List.of(5_003L), offsets(queue.receive(10)));
    }

    @Test
    void lockFromBeforeTheOrderHoldsItsKeyEvenIfThatCannotBeRead() {
        queue.produce("a" + "b".repeat(100) + "a");
        List<Receipt> held = queue.receive(102);
        held.subList(0, 101).forEach(receipt -> queue.ack(receipt, QueueAck.Type.RETURN));
        memory.state.add(FREE_BYTES);
        queue.configure(ORDERED);
        assertEquals(List.of(), queue.receive(10));
        queue.ack(held.getLast(), QueueAck.Type.ACCEPT);
        assertEquals(List.of(0L), offsets(queue.receive(1)));
    }
}
