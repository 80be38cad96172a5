package dev.balsa.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.Record;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Each rule for queues, with a violation and a similar valid run. All records have the same key. */
class QueueRulesTest {
    private static final AcknowledgeType ACCEPT = AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
    private static final AcknowledgeType RELEASE = AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
    private static final AcknowledgeType REJECT = AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
    private static final Record RECORD = Record.newBuilder().setHasKey(true).build();
    private static final QueueSpec QUEUE = new QueueSpec(
            "g",
            List.of(new TopicPartition("t", 0)),
            QueueLoad.Cleanup.NONE,
            "letters",
            /* isOrdered= */ true,
            /* readCommitted= */ true,
            /* hasLibraries= */ false);

    @Test
    void lockLastsFromItsLastRenewal() {
        QueueAttempt first = delivered(0, 1, 0);
        assertBreaks("two locks", first, delivered(0, 2, 1_000));
        assertBreaks("", first, delivered(0, 2, 2_000));
        first.onReceiptRejected(2_000);
        assertBreaks("", first);
        first.onRenewed(1_000);
        assertBreaks("lost lock, two locks", first, delivered(0, 2, 2_000));
    }

    @Test
    void onlyAConfirmedAcceptIsFinal() {
        QueueAttempt first = delivered(0, 1, 0);
        first.onDecided(Acknowledgement.newBuilder().setType(ACCEPT), 100);
        assertBreaks("", first, delivered(0, 2, 5_000));
        first.onConfirmed(6_000);
        assertBreaks("finished record", first, delivered(0, 2, 5_000));
    }

    @Test
    void countsSkipOnlyLostDeliveries() {
        assertBreaks("delivery count", delivered(0, 1, 0), delivered(0, 1, 5_000));
        assertBreaks("delivery count", delivered(0, 1, 0), delivered(0, 3, 2_000));
        assertBreaks("", delivered(0, 1, 0), delivered(0, 3, 4_000));
        assertBreaks("delivery count", delivered(0, QueueLoad.DELIVERY_LIMIT + 1, 0));
    }

    @Test
    void eachLostSessionExcusesOneSkippedCount() {
        var losses = List.of(new DeliveryRules.Period(1_000, 1_500), new DeliveryRules.Period(9_000, 9_500));
        var rules = new DeliveryRules(QUEUE, QueueLoad.DELIVERY_LIMIT, List.of(), losses, new Coverage());
        assertEquals("", rules(rules.violations(List.of(delivered(0, 1, 0), delivered(0, 3, 2_000)))));
        assertEquals("delivery count", rules(rules.violations(List.of(delivered(0, 1, 0), delivered(0, 4, 2_000)))));
        assertEquals(
                "delivery count", rules(rules.violations(List.of(delivered(0, 1, 2_000), delivered(0, 3, 4_000)))));
    }

    @Test
    void backoffDelaysTheRecordAndBlocksItsKey() {
        assertBreaks("short delay", ended(RELEASE), delivered(0, 2, 200));
        assertBreaks("", ended(RELEASE), delivered(0, 2, 300));
        assertBreaks("key order", ended(RELEASE), delivered(1, 1, 200), delivered(0, 2, 300));
    }

    @Test
    void onlyAFailoverDuringADelayExcusesIt() {
        var misdated = List.of(new DeliveryRules.Period(0, 50), new DeliveryRules.Period(250, 300));
        var rules = new DeliveryRules(QUEUE, QueueLoad.DELIVERY_LIMIT, misdated, List.of(), new Coverage());
        assertEquals("short delay", rules(rules.violations(List.of(ended(RELEASE), delivered(0, 2, 200)))));
        assertEquals("", rules(rules.violations(List.of(ended(RELEASE), delivered(0, 2, 260)))));
    }

    @Test
    void closingASessionEndsItsLocks() {
        QueueAttempt first = delivered(0, 1, 0);
        first.mayUnlockFrom(500);
        assertBreaks("two locks", first, delivered(0, 2, 400));
        assertBreaks("", first, delivered(0, 2, 500));
    }

    @Test
    void restoreRepeatsOnlyAnInterruptedLastDelivery() {
        QueueAttempt last = delivered(0, QueueLoad.DELIVERY_LIMIT, 0);
        last.onDecided(Acknowledgement.newBuilder().setType(RELEASE), 100);
        last.onConfirmed(110);
        QueueAttempt extra = delivered(0, QueueLoad.DELIVERY_LIMIT, 9_000);
        assertEquals("", rules(drained().violationsOfRestore(List.of(last), List.of(extra), 50, 0)));
        assertEquals("finished record", rules(drained().violationsOfRestore(List.of(last), List.of(extra), 500, 0)));
    }

    @Test
    void lastDeliveryRepeatsOnlyAfterItsLock() {
        QueueAttempt last = delivered(0, QueueLoad.DELIVERY_LIMIT, 0);
        assertBreaks("two locks", last, delivered(0, QueueLoad.DELIVERY_LIMIT, 1_000));
        assertBreaks("", last, delivered(0, QueueLoad.DELIVERY_LIMIT, 2_000));
        last.onDecided(Acknowledgement.newBuilder().setType(RELEASE), 100);
        last.onConfirmed(110);
        assertBreaks("delivery count", last, delivered(0, QueueLoad.DELIVERY_LIMIT, 2_000));
    }

    @Test
    void returnedDeliveryDoesNotCount() {
        QueueAttempt returned = ended(AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN);
        assertBreaks("", returned, delivered(0, 1, 200));
        assertBreaks("delivery count", returned, delivered(0, 2, 200));
    }

    @Test
    void concurrentConsumerLosesOnlyRecordsThatItHasStartedAlone() {
        QueueAttempt last = delivered(0, QueueLoad.DELIVERY_LIMIT, 0);
        assertEquals("wrong dead letter", rules(drained(deadLetter("")).innocentDeadLetters(List.of(last))));
        last.onStartSent();
        assertEquals("", rules(drained(deadLetter("")).innocentDeadLetters(List.of(last))));
    }

    @Test
    void keyHasOneHolder() {
        assertBreaks("key order", ended(ACCEPT), delivered(1, 1, 50));
        assertBreaks("", ended(ACCEPT), delivered(1, 1, 100));
    }

    @Test
    void rejectedRecordNeedsItsDeadLetter() {
        List<QueueAttempt> rejected = List.of(ended(REJECT));
        assertEquals("", rules(drained(deadLetter("cause")).violations(rejected)));
        assertEquals("lost record, wrong total", rules(drained().violations(rejected)));
        assertEquals("wrong dead letter", rules(drained(deadLetter("other")).violations(rejected)));
        assertEquals("wrong dead letter", rules(drained(deadLetter("cause")).violations(List.of(ended(RELEASE)))));
    }

    @Test
    void restoreDeliversWhatLacksAResult() {
        List<QueueAttempt> accepted = List.of(ended(ACCEPT));
        accepted.getFirst().onResultWritten(7);
        assertEquals("", rules(drained().violationsOfRestore(accepted, List.of(), 50, 8)));
        assertEquals("lost record", rules(drained().violationsOfRestore(accepted, List.of(), 50, 7)));
        List<QueueAttempt> again = List.of(delivered(0, 2, 9_000));
        assertEquals("", rules(drained().violationsOfRestore(accepted, again, 50, 7)));
        assertEquals("finished record", rules(drained().violationsOfRestore(accepted, again, 500, 8)));
        assertEquals(
                "delivery count, wrong record",
                rules(drained()
                        .violationsOfRestore(
                                accepted, List.of(delivered(0, 1, 9_000), delivered(1, 1, 9_000)), 50, 7)));
    }

    private static QueueAttempt delivered(long offset, int count, long atMs) {
        var delivery = Delivery.newBuilder()
                .setReceipt("r")
                .setDeliveryCount(count)
                .setRecord(RECORD.toBuilder().setOffset(offset));
        return new QueueAttempt(delivery.build(), atMs, atMs + 5);
    }

    /** The first delivery of offset 0, acknowledged at 100 ms. */
    private static QueueAttempt ended(AcknowledgeType type) {
        QueueAttempt attempt = delivered(0, 1, 0);
        attempt.onDecided(Acknowledgement.newBuilder().setType(type).setReason("cause"), 100);
        attempt.onConfirmed(110);
        return attempt;
    }

    private static Record deadLetter(String message) {
        Record.Builder deadLetter = RECORD.toBuilder();
        Map.of("group", "g", "partition", "0", "offset", "0", "delivery.count", "1", "message", message)
                .forEach((name, value) -> deadLetter
                        .addHeadersBuilder()
                        .setKey("__dlq.errors." + name)
                        .setValue(ByteString.copyFromUtf8(value)));
        return deadLetter.build();
    }

    /** A queue of one record, which it counts as dead-lettered. */
    private static DrainedQueue drained(Record... deadLetters) {
        var log = new TreeMap<>(Map.of(0L, RECORD));
        return new DrainedQueue(
                QUEUE,
                QueueCounts.newBuilder().setDeadLettered(1).build(),
                List.of(new PartitionContents(0, 1, log, log)),
                List.of(deadLetters));
    }

    private static void assertBreaks(String rules, QueueAttempt... attempts) {
        assertEquals(
                rules,
                rules(new DeliveryRules(QUEUE, QueueLoad.DELIVERY_LIMIT, List.of(), List.of(), new Coverage())
                        .violations(List.of(attempts))));
    }

    private static String rules(List<String> violations) {
        return violations.stream()
                .map(text -> text.split(":", 2)[0])
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
    }
}
