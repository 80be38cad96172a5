package dev.balsa.client.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.consumer.ConsumerRecord;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeldRecordsTest {
    private static final int LOCK_MS = 30_000;
    private static final BalsaException STALE = new BalsaException("STALE_RECEIPT", "", false, false, null);
    private static final BalsaException NO_LEADER = new BalsaException("NO_LEADER", "", true, false, null);

    private final HeldRecords records = new HeldRecords(/* concurrency= */ 64, /* retryForMs= */ 60_000);

    @Test
    void prefetchesOnlyForFastHandlers() {
        assertEquals(64, records.demand());
        finish(start(), 0);
        assertEquals(5 * 64, records.demand());
        finish(start(), 30_000);
        assertEquals(64, records.demand());
    }

    @Test
    void stopsReceivingWhileOutcomesAreUnconfirmed() {
        for (int i = 0; i < 1_000; i++) {
            finish(start(), 1);
        }
        assertEquals(0, records.demand());
    }

    @Test
    void neverReleasesWhatMayBeTheLastDeliveryUnprocessed() {
        add(1);
        add(2);
        assertEquals(List.of(), records.takeDue(999));
        assertEquals(
                List.of(1),
                records.takeDue(1_000).stream()
                        .map(due -> due.held().delivery.deliveryCount())
                        .toList());
    }

    @Test
    void stalledWorkerDoesNotReleaseRecordsToItsOwnRequest() {
        finish(start(), 0);
        add(1);
        records.beginRequest();
        assertEquals(List.of(), records.takeDue(1_000));
        records.endRequest();
        assertEquals(63, records.demand());
        assertEquals(1, records.takeDue(1_100).size());
    }

    @Test
    void doesNotStartARecordWhoseLockIsLost() {
        add(2);
        assertTrue(records.settle(records.takeDue(10_000).get(0), STALE, LOCK_MS, 10_000));
        assertFalse(records.hasWaiting());
        assertEquals(0, records.size());
    }

    @Test
    void renewsUntilConfirmedAndIgnoresAnOvertakenRenewal() {
        HeldRecords.Held held = start();
        assertFalse(records.settle(records.takeDue(10_000).get(0), NO_LEADER, LOCK_MS, 10_000));
        assertFalse(records.settle(records.takeDue(11_000).get(0), null, LOCK_MS, 15_000));
        assertEquals(List.of(), records.takeDue(20_999));
        HeldRecords.Outgoing renewal = records.takeDue(21_000).get(0);
        finish(held, 21_000);
        assertFalse(records.settle(renewal, STALE, LOCK_MS, 21_000));
    }

    @Test
    void retriesAnOutcomeUntilItsTimeout() {
        finish(start(), 0);
        assertFalse(records.settle(records.takeFinished().get(0), NO_LEADER, LOCK_MS, 59_999));
        assertTrue(records.settle(records.takeDue(60_000).get(0), NO_LEADER, LOCK_MS, 60_000));
        assertEquals(0, records.size());
    }

    private void add(int deliveryCount) {
        records.add(
                new Delivery(
                        new ConsumerRecord<>("jobs", 0, 0, null, null), deliveryCount, "r", Duration.ofMillis(LOCK_MS)),
                0);
    }

    private HeldRecords.Held start() {
        add(1);
        return records.start();
    }

    private void finish(HeldRecords.Held held, long nowMs) {
        records.finish(held, Acknowledgement.accept("r"), 0, nowMs);
    }
}
