package dev.balsa.client.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.consumer.ConsumerRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class HeldRecordsTest {
    private static final int LOCK_MS = 30_000;
    private static final BalsaException STALE = new BalsaException("STALE_RECEIPT", "", false, false, null);
    private static final BalsaException NO_LEADER = new BalsaException("NO_LEADER", "", true, false, null);

    private HeldRecords records = new HeldRecords(/* concurrency= */ 64, /* retryForMs= */ 60_000);
    private long nowMs;

    @Test
    void prefetchesOnlyForFastHandlers() {
        assertEquals(64, records.demand());
        finish(start("quick"));
        assertEquals(5 * 64, records.demand());
        HeldRecords.Held slow = start("slow");
        nowMs = 30_000;
        finish(slow);
        assertEquals(64, records.demand());
    }

    @Test
    void prefetchesMoreOnlyWhileRoundTripsAreLong() {
        finish(start("quick"));
        for (int i = 0; i < 4; i++) {
            assertEquals(5 * 64, records.demand());
            records.onRoundTrip(80);
        }
        assertEquals(64 + 1_000, records.demand());
        records.onRoundTrip(2);
        assertEquals(5 * 64, records.demand());
    }

    @Test
    void stopsReceivingWhileOutcomesAreUnconfirmed() {
        for (int i = 0; i < 1_000; i++) {
            finish(start("r"));
        }
        assertEquals(0, records.demand());
    }

    @Test
    void returnsRecordsThatWaitForASecond() {
        add("r", false);
        assertEquals(List.of(), confirmAt(999));
        assertEquals(List.of("RETURN r"), confirmAt(1_000));
        assertEquals(0, records.size());
    }

    @Test
    void doesNotReturnRecordsToItsOwnRequest() {
        finish(start("quick"));
        confirmAt(0);
        add("r", false);
        records.beginRequest();
        assertEquals(List.of(), confirmAt(1_000));
        records.endRequest();
        assertEquals(63, records.demand());
        records.advance(1_100);
        assertEquals(0, records.demand());
        assertFalse(records.settle(records.takeUnsent().get(0), NO_LEADER, 0, 1_100));
        assertEquals(64, records.demand(), "an unavailable partition must not hold up the others");
    }

    @Test
    void returnsWhatHasNotStartedWhenItStops() {
        start("running");
        add("waiting", false);
        records.stop();
        add("late", true);
        assertNull(records.start(nowMs));
        assertEquals(List.of("RETURN waiting", "RETURN late"), confirmAt(0));
    }

    @Test
    void countsTheLockFromTheRequestAndNotFromTheResponse() {
        nowMs = 26_999;
        add("in time", false, 0);
        add("late", false, 0);
        assertNotNull(records.start(nowMs));
        assertNull(records.start(27_000));
        assertEquals(List.of("RETURN late"), names(records.takeUnsent()));
        assertEquals(1, records.takeLapsed(27_000));
    }

    @Test
    void onlyAConfirmedRenewalExtendsTheLockAndFromWhenItWasSent() {
        nowMs = 26_500;
        add("renewed", false, 0);
        add("renewed too", false, 0);
        List<HeldRecords.Outgoing> renewals = records.takeDue(26_500);
        renewals.forEach(sent -> records.settle(sent, null, /* lockMs= */ 1_000, 27_300));
        assertNotNull(records.start(27_399));
        assertNull(records.start(27_400));

        add("unconfirmed", false, 0);
        records.takeDue(26_600).forEach(sent -> records.settle(sent, NO_LEADER, LOCK_MS, 26_700));
        assertNull(records.start(27_000));
    }

    @Test
    void doesNotStartARecordWhoseLockIsLost() {
        add("r", false, -10_000);
        assertFalse(records.settle(records.takeDue(0).get(0), STALE, LOCK_MS, 0));
        assertNull(records.start(0));
        assertFalse(records.settle(records.takeUnsent().get(0), STALE, LOCK_MS, 0));
        assertEquals(0, records.size());
    }

    @Test
    void renewsUntilConfirmedAndIgnoresAnOvertakenRenewal() {
        HeldRecords.Held held = start("r");
        assertFalse(records.settle(records.takeDue(10_000).get(0), NO_LEADER, LOCK_MS, 10_000));
        assertFalse(records.settle(records.takeDue(11_000).get(0), null, LOCK_MS, 15_000));
        assertEquals(List.of(), records.takeDue(20_999));
        HeldRecords.Outgoing renewal = records.takeDue(21_000).get(0);
        finish(held);
        assertFalse(records.settle(renewal, STALE, LOCK_MS, 21_000));
    }

    @Test
    void retriesAnOutcomeUntilItsTimeout() {
        finish(start("r"));
        assertFalse(records.settle(records.takeUnsent().get(0), NO_LEADER, LOCK_MS, 59_999));
        assertTrue(records.settle(records.takeDue(60_000).get(0), NO_LEADER, LOCK_MS, 60_000));
        assertEquals(0, records.size());
    }

    @Test
    void runsARecordAloneBetweenConfirmedOutcomes() {
        HeldRecords.Held running = start("running");
        add("waiting", false);
        add("alone", true);
        assertEquals(List.of("RETURN waiting"), confirmAt(0));
        assertIsPaused();
        finish(running);
        assertEquals(List.of("ACCEPT running"), confirmAt(1));

        assertIsPaused();
        List<HeldRecords.Outgoing> start = records.takeUnsent();
        assertEquals(List.of("START alone"), names(start));
        records.settle(start.get(0), NO_LEADER, 0, 2);
        assertIsPaused();
        assertEquals(List.of("START alone"), confirmAt(100));

        finish(Objects.requireNonNull(records.start(nowMs)));
        assertIsPaused();
        assertEquals(List.of("ACCEPT alone"), confirmAt(101));
        assertTrue(records.demand() > 0);
    }

    @Test
    void hungHandlersPauseTheWorkerForOneLockDurationEach() {
        start("hung");
        add("alone", true);
        assertEquals(List.of(), confirmAt(0));
        assertEquals(List.of("RENEW hung", "RENEW alone"), confirmAt(20_000));
        assertEquals(List.of(), confirmAt(29_999));
        assertTrue(confirmAt(30_000).contains("START alone"));
        assertNotNull(records.start(nowMs));
        confirmAt(59_999);
        assertIsPaused();
        confirmAt(60_000);
        assertEquals(62, records.demand());
    }

    @Test
    void secondRecordToRunAloneWaitsForTheFirstWithoutPausingTheWorker() {
        add("first", true);
        confirmAt(0);
        HeldRecords.Held first = Objects.requireNonNull(records.start(nowMs));
        confirmAt(30_000);
        add("second", true);
        finish(start("other"));
        assertEquals(List.of("ACCEPT other"), confirmAt(30_001));
        assertNull(records.start(nowMs));
        finish(first);
        assertEquals(List.of("ACCEPT first"), confirmAt(30_002));
        assertEquals(List.of("START second"), confirmAt(30_003));
    }

    @Test
    void returnsARecordToRunAloneIfNoHandlerBecomesFree() {
        records = new HeldRecords(/* concurrency= */ 1, /* retryForMs= */ 60_000);
        start("hung");
        add("alone", true);
        confirmAt(0);
        confirmAt(20_000);
        assertEquals(List.of("RETURN alone", "RENEW hung"), confirmAt(30_000));
        assertEquals(0, records.demand());
    }

    @Test
    void doesNotRunARecordAloneAfterAFreeze() {
        add("alone", true);
        assertEquals(List.of("START alone"), confirmAt(0));
        assertNull(records.start(27_000));
        assertEquals(List.of("RETURN alone"), confirmAt(27_000));
    }

    private void assertIsPaused() {
        assertNull(records.start(nowMs));
        assertEquals(0, records.demand());
    }

    /** Sends and confirms what is due at that time. */
    private List<String> confirmAt(long timeMs) {
        nowMs = timeMs;
        records.advance(nowMs);
        var sent = new ArrayList<>(records.takeUnsent());
        sent.addAll(records.takeDue(nowMs));
        sent.forEach(each -> records.settle(each, null, LOCK_MS, nowMs));
        return names(sent);
    }

    private static List<String> names(List<HeldRecords.Outgoing> batch) {
        return batch.stream()
                .map(sent -> sent.acknowledgement().message())
                .map(message -> message.getType().name().replace("ACKNOWLEDGE_TYPE_", "") + " " + message.getReceipt())
                .toList();
    }

    private void add(String receipt, boolean runAlone) {
        add(receipt, runAlone, nowMs);
    }

    private void add(String receipt, boolean runAlone, long lockedAtMs) {
        var record = new ConsumerRecord<byte[], byte[]>("jobs", 0, 0, null, null);
        var delivery = new Delivery(record, /* deliveryCount= */ 5, receipt, Duration.ofMillis(LOCK_MS));
        records.add(new QueueCalls.Received(delivery, runAlone, lockedAtMs), nowMs);
    }

    private HeldRecords.Held start(String receipt) {
        add(receipt, false);
        return Objects.requireNonNull(records.start(nowMs));
    }

    private void finish(HeldRecords.Held held) {
        records.finish(held, Acknowledgement.accept(held.delivery.receipt()), 0, nowMs);
    }
}
