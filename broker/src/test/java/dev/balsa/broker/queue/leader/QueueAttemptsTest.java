package dev.balsa.broker.queue.leader;

import static dev.balsa.broker.queue.leader.QueueFixture.LOCK_MS;
import static dev.balsa.broker.queue.leader.QueueFixture.UNORDERED;
import static dev.balsa.broker.queue.leader.QueueFixture.offsets;
import static dev.balsa.broker.queue.leader.QueueFixture.receipts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.queue.leader.QueueAck.Type;
import dev.balsa.broker.queue.leader.QueueFixture.Receipt;
import dev.balsa.broker.queue.leader.QueueResult.Attempt;
import dev.balsa.testing.Copy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A record is given up only for its own failures, and a lock lasts as long as its holder was told. */
class QueueAttemptsTest {
    private static final QueueRequest.Caller WORKER = new QueueRequest.Caller("", "", true, false, _ -> {});
    private static final long POISON = 77;

    private final QueueFixture queue = new QueueFixture(UNORDERED);

    private void setLimit(int limit) {
        queue.configure(
                Copy.of(UNORDERED).with(QueuePolicy::deliveryLimit, limit).build());
    }

    private void setLockMs(int lockMs) {
        queue.configure(Copy.of(UNORDERED).with(QueuePolicy::lockMs, lockMs).build());
    }

    private List<Long> deadLetters() {
        return queue.attempts.stream()
                .map(attempt -> attempt.deadLetter().offset())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"2,false,RECORD_LIMIT", "5,false,WHOLE_BATCHES", "5,true,UNCOMPRESSED", "3,true,WHOLE_BATCHES"})
    void poisonRecordSparesItsBatch(int limit, boolean crashes, QueueRequest.Mode mode) {
        setLimit(limit);
        queue.produce("a".repeat(200));
        int failures = 0;
        var request = new QueueRequest(QueueFixture.ID, QueueRequest.Caller.of(""), List.of(), 500, 1 << 20, mode);
        for (int poll = 0; poll < 210; poll++) {
            List<Receipt> batch = receipts(queue.await(queue.queues.acknowledgeAndAcquire(request)));
            boolean fails = offsets(batch).contains(POISON);
            failures += fails ? 1 : 0;
            if (fails && crashes) {
                queue.advanceMs(LOCK_MS);
            } else {
                batch.forEach(receipt -> queue.ack("", receipt.ack(fails ? Type.RELEASE : Type.ACCEPT, 0)));
            }
        }
        assertEquals(limit, failures);
        assertEquals(199, queue.stats().accepted());
        assertEquals(List.of(POISON), deadLetters());
    }

    @Test
    void crashOfAWorkerEndsOnlyTheLastDeliveryThatItHasStarted() {
        setLimit(2);
        queue.produce("ab");
        assertEquals(2, receipts(queue.receive(WORKER, 2)).size());
        for (int crash = 0; crash < 3; crash++) {
            queue.advanceMs(LOCK_MS);
            assertEquals(2, receipts(queue.receive(WORKER, 2)).getFirst().count());
            assertEquals(2, receipts(queue.receive(WORKER, 2)).getFirst().count());
        }
        queue.advanceMs(LOCK_MS);
        assertEquals("ok", queue.ack(receipts(queue.receive(WORKER, 2)).getFirst(), Type.RETURN));
        QueueResult alone = queue.receive(WORKER, 2);
        assertEquals(Attempt.LAST_AFTER_EXPIRY, alone.attempt());
        assertEquals("ok", queue.ack(receipts(alone).getFirst(), Type.START));
        queue.receive(WORKER, 2);
        queue.advanceMs(LOCK_MS);
        assertEquals(List.of(0L), deadLetters());
    }

    @Test
    void leaderChangeEndsNoLastDeliveryOfAKafkaMember() {
        setLimit(2);
        queue.produce("a");
        queue.await(queue.start("member", 1));
        queue.advanceMs(LOCK_MS);
        assertEquals(
                2, receipts(queue.await(queue.start("member", 1))).getFirst().count());
        queue.failOver();
        assertEquals(
                2, receipts(queue.await(queue.start("member", 1))).getFirst().count());
        queue.advanceMs(LOCK_MS);
        assertEquals(List.of(0L), deadLetters());
    }

    @Test
    void returnUsesUpNoAttemptAndCanBeRepeated() {
        queue.produce("a");
        for (int i = 0; i < 10; i++) {
            Receipt receipt = queue.receive(1).getFirst();
            assertEquals(1, receipt.count());
            queue.advanceMs(i % 2 * LOCK_MS);
            assertEquals("ok", queue.ack(receipt, Type.RETURN));
            assertEquals("ok", queue.ack(receipt, Type.RETURN));
        }
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void shorterOptionShortensNoLock(boolean isToldByRenewal, boolean changesLeader) {
        queue.produce("a");
        setLockMs(isToldByRenewal ? 500 : LOCK_MS);
        Receipt receipt = queue.receive(1).getFirst();
        if (isToldByRenewal) {
            setLockMs(LOCK_MS);
            assertEquals("ok", queue.ack(receipt, Type.RENEW));
        }
        setLockMs(100);
        // The holder may never get this response.
        assertEquals("ok", queue.ack(receipt, Type.RENEW));
        if (changesLeader) {
            queue.failOver();
        }
        queue.advanceMs(LOCK_MS - 1);
        assertEquals(List.of(), queue.receive(1));
        queue.advanceMs(1);
        assertEquals(1, queue.receive(1).size());
    }
}
