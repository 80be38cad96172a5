package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.P0;
import static dev.balsa.client.producer.ProducerFixture.SKIPPED_MS;
import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static dev.balsa.client.producer.ProducerFixture.get;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InvalidTxnTimeoutException;
import dev.balsa.client.ProducerFencedException;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.TransactionAbortedException;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.ConsumerGroupMetadata;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.FakeTransactions;
import dev.balsa.client.fake.TestClock;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The state rules and error handling of a transactional producer, against a scripted coordinator. */
@Timeout(120)
@SuppressWarnings("FutureReturnValueIgnored") // The commit reports failed records.
class ProducerTransactionTest {
    private static final Map<String, Integer> LINGERING = Map.of("linger.ms", 600_000);

    private final FakeCluster cluster = ProducerFixture.cluster(1, 2);
    private final FakeTransactions coordinator = cluster.transactions();
    private final TestClock clock = new TestClock();

    @AfterEach
    void stop() {
        cluster.close();
    }

    private BalsaProducer<String, String> producer(Map<String, ?> options) {
        Map<String, Object> all = new HashMap<>(options);
        all.put("transactional.id", "mine");
        return ProducerFixture.producer(cluster, all, clock);
    }

    private BalsaProducer<String, String> begun(Map<String, ?> options) {
        BalsaProducer<String, String> producer = producer(options);
        untilDone(producer::initTransactions);
        producer.beginTransaction();
        return producer;
    }

    private static void untilDone(Runnable call) {
        await().ignoreException(ClientTimeoutException.class).until(() -> {
            call.run();
            return true;
        });
    }

    private static Future<RecordMetadata> send(Producer<String, String> producer, String value) {
        return producer.send(new ProducerRecord<>(TOPIC, 0, null, value));
    }

    private static void assertIllegal(String remedy, Executable call) {
        String message =
                String.valueOf(assertThrows(IllegalStateException.class, call).getMessage());
        assertTrue(message.contains(remedy), message);
    }

    private void assertRecovers(Producer<String, String> producer, String... outcomes) {
        producer.abortTransaction();
        producer.beginTransaction();
        send(producer, "next");
        producer.commitTransaction();
        assertEquals(List.of(outcomes), coordinator.outcomes());
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "lz4"})
    void commitDoesNotLingerAndEachTransactionHasItsOwnEpoch(String compression) {
        List<String> stamps = new CopyOnWriteArrayList<>();
        cluster.plan((broker, partition, batch) -> {
            stamps.add(batch.isTransactional() + " " + batch.producerEpoch() + " " + batch.baseSequence());
            return WriteFault.none();
        });
        try (var producer = begun(Map.of("linger.ms", 600_000, "compression.type", compression))) {
            send(producer, "a");
            producer.flush();
            Future<RecordMetadata> last = send(producer, "b");
            producer.commitTransaction();
            assertTrue(last.isDone());
            producer.beginTransaction();
            send(producer, "c");
            producer.commitTransaction();
        }
        assertEquals(List.of("true 0 0", "true 0 1", "true 1 0"), stamps);
        assertEquals(List.of("COMMIT 0", "COMMIT 1"), coordinator.outcomes());
    }

    @Test
    void callsInTheWrongStateNameTheRemedyAndWriteNothing() {
        try (var plain = ProducerFixture.producer(cluster, Map.of())) {
            assertIllegal("transactional.id", plain::initTransactions);
            assertIllegal("transactional.id", plain::commitTransaction);
        }
        try (var producer = producer(Map.of())) {
            assertIllegal("initTransactions()", producer::beginTransaction);
            assertIllegal("initTransactions()", () -> get(send(producer, "a")));
            producer.initTransactions();
            assertIllegal("already initialized", producer::initTransactions);
            assertIllegal("beginTransaction()", () -> get(send(producer, "b")));
            assertIllegal("beginTransaction()", producer::commitTransaction);
            assertIllegal("beginTransaction()", producer::abortTransaction);
            assertIllegal("beginTransaction()", () -> producer.sendOffsetsToTransaction(Map.of(), member("")));
            producer.beginTransaction();
            assertIllegal("commit or abort", producer::beginTransaction);
            producer.commitTransaction();
        }
        assertEquals(List.of(), cluster.values(P0));
        assertEquals(List.of(), coordinator.outcomes());
    }

    @ParameterizedTest
    @CsvSource({"acks,1", "acks,0", "enable.idempotence,false", "retries,0", "max.in.flight.requests.per.connection,6"})
    void conflictingOptionsAreRejected(String option, String value) {
        String message = String.valueOf(assertThrows(ConfigException.class, () -> producer(Map.of(option, value)))
                .getMessage());
        assertTrue(message.contains(option) && message.contains("transactional.id"), message);
    }

    @ParameterizedTest
    @EnumSource(names = {"REASON_INVALID_RECORD", "REASON_OUT_OF_ORDER_SEQUENCE", "REASON_TRANSACTION_ABORTED"})
    void aFailedBatchMakesTheTransactionAbortOnly(Reason reason) {
        cluster.plan((broker, partition, batch) ->
                batch.producerEpoch() == 0 ? new WriteFault.Reject(reason) : WriteFault.none());
        try (var producer = begun(LINGERING)) {
            send(producer, "lost");
            var failure = assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            assertEquals(reason.name(), "REASON_" + failure.reason());
            assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            assertThrows(TransactionAbortableException.class, () -> get(send(producer, "rejected")));
            assertRecovers(producer, "ABORT 0", "COMMIT 1");
        }
        assertEquals(List.of("next"), cluster.values(P0));
    }

    @Test
    void anExpiredBatchMakesTheTransactionAbortOnly() {
        cluster.plan((broker, partition, batch) ->
                batch.producerEpoch() == 0 ? new WriteFault.DropRequest() : WriteFault.none());
        try (var producer = begun(Map.of("request.timeout.ms", SKIPPED_MS, "delivery.timeout.ms", SKIPPED_MS))) {
            ProducerFixture.awaitRequest(cluster, () -> send(producer, "lost"));
            clock.skip(SKIPPED_MS);
            var failure = assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            assertInstanceOf(ClientTimeoutException.class, failure.getCause());
            producer.abortTransaction();
        }
        assertEquals(Set.of("ABORT 0"), Set.copyOf(coordinator.outcomes()));
    }

    @Test
    void aRecordThatSendRejectsMakesTheTransactionAbortOnly() {
        try (var producer = begun(Map.of("max.request.size", 1_000))) {
            send(producer, "small");
            send(producer, "x".repeat(2_000));
            var failure = assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            assertInstanceOf(RecordTooLargeException.class, failure.getCause());
            assertRecovers(producer, "ABORT 0", "COMMIT 1");
        }
    }

    @Test
    void abortKeepsBufferedAndUnacknowledgedRecordsOutOfTheNextTransaction() {
        CompletableFuture<Boolean> inFlight = new CompletableFuture<>();
        cluster.plan((broker, partition, batch) ->
                inFlight.complete(true) ? new WriteFault.DropRequest() : WriteFault.none());
        try (var producer = begun(Map.of("max.in.flight.requests.per.connection", 1))) {
            List<Future<RecordMetadata>> futures = new ArrayList<>(List.of(send(producer, "in flight")));
            assertTrue(inFlight.join());
            futures.add(send(producer, "buffered"));
            assertRecovers(producer, "ABORT 0", "COMMIT 1");
            for (Future<RecordMetadata> future : futures) {
                assertInstanceOf(
                        TransactionAbortedException.class,
                        assertThrows(ExecutionException.class, () -> get(future))
                                .getCause());
            }
            assertEquals(32 << 20, producer.metrics().getOrDefault("buffer-available-bytes", 0.0));
        }
        assertEquals(List.of("next"), cluster.values(P0));
    }

    @Test
    void aCommitThatTimedOutMustBeRepeated() {
        try (var producer = begun(Map.of("max.block.ms", 300))) {
            untilDone(() -> producer.partitionsFor(TOPIC));
            send(producer, "a");
            coordinator.failWith(Reason.REASON_COMMIT_TIMEOUT);
            assertFalse(assertThrows(ClientTimeoutException.class, producer::commitTransaction)
                    .definitelyNotWritten());
            coordinator.failWith(null);
            await().until(() -> !coordinator.outcomes().isEmpty());
            assertIllegal("commitTransaction()", producer::abortTransaction);
            assertIllegal("commitTransaction()", producer::beginTransaction);
            untilDone(producer::commitTransaction);
            producer.beginTransaction();
        }
        assertEquals(List.of("COMMIT 0"), coordinator.outcomes());
    }

    @Test
    void fencingLeavesTheOutcomeOfARepeatedCommitUnknown() {
        try (var producer = begun(Map.of("max.block.ms", 300))) {
            untilDone(() -> producer.partitionsFor(TOPIC));
            send(producer, "a");
            coordinator.failWith(Reason.REASON_COMMIT_TIMEOUT);
            assertThrows(ClientTimeoutException.class, producer::commitTransaction);
            await().until(() -> coordinator.endAttempts() > 0);
            coordinator.failWith(Reason.REASON_PRODUCER_FENCED);
            await().untilAsserted(
                            () -> assertThrows(ProducerFencedException.class, () -> producer.partitionsFor(TOPIC)));
            assertFalse(assertThrows(ProducerFencedException.class, producer::commitTransaction)
                    .definitelyNotWritten());
        }
    }

    @Test
    void retriesOfInitDoNotFenceEachOther() {
        coordinator.failWith(Reason.REASON_COMMIT_TIMEOUT);
        try (var producer = producer(Map.of("max.block.ms", 50))) {
            assertThrows(ClientTimeoutException.class, producer::initTransactions);
            await().until(() -> coordinator.instanceIds().size() > 1);
            coordinator.failWith(null);
            untilDone(producer::initTransactions);
        }
        assertEquals(1, Set.copyOf(coordinator.instanceIds()).size());
        assertFalse(coordinator.instanceIds().contains(""));
    }

    @Test
    void aTimeoutThatTheCommitNoticesIsAbortable() {
        try (var producer = begun(Map.of())) {
            send(producer, "a");
            coordinator.failWith(Reason.REASON_TRANSACTION_ABORTED);
            assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            coordinator.failWith(null);
            assertRecovers(producer, "ABORT 0", "COMMIT 1");
        }
    }

    @Test
    void fencingIsFatal() {
        try (var producer = begun(Map.of())) {
            send(producer, "a");
            coordinator.failWith(Reason.REASON_PRODUCER_FENCED);
            assertThrows(ProducerFencedException.class, producer::commitTransaction);
            coordinator.failWith(null);
            assertThrows(ProducerFencedException.class, producer::abortTransaction);
            assertThrows(ProducerFencedException.class, producer::beginTransaction);
            assertThrows(ProducerFencedException.class, () -> get(send(producer, "b")));
        }
        assertEquals(List.of(), coordinator.outcomes());
    }

    @Test
    void aRejectedTimeoutIsFatal() {
        coordinator.failWith(Reason.REASON_INVALID_TRANSACTION_TIMEOUT);
        try (var producer = producer(Map.of())) {
            assertThrows(InvalidTxnTimeoutException.class, producer::initTransactions);
            assertThrows(InvalidTxnTimeoutException.class, producer::beginTransaction);
        }
    }

    private static ConsumerGroupMetadata member(String id) {
        return new ConsumerGroupMetadata("group", id, 1, Optional.empty());
    }

    @Test
    void offsetsOfAnUnknownMemberMakeTheTransactionAbortOnly() {
        try (var producer = begun(Map.of())) {
            assertThrows(
                    CommitFailedException.class,
                    () -> producer.sendOffsetsToTransaction(Map.of(P0, new OffsetAndMetadata(1)), member("gone")));
            assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            assertRecovers(producer, "ABORT 0", "COMMIT 1");
        }
    }

    @Test
    void closeAbortsTheOpenTransaction() {
        try (var producer = begun(LINGERING)) {
            send(producer, "a");
        }
        assertEquals(List.of("ABORT 0"), coordinator.outcomes());
    }

    @Test
    void closeGivesUpOnAnUnavailableCoordinator() {
        try (var producer = begun(Map.of("request.timeout.ms", 300))) {
            send(producer, "a");
            coordinator.failWith(Reason.REASON_NO_LEADER);
        }
        assertEquals(List.of(), coordinator.outcomes());
    }

    @Test
    void aCallbackCannotEndTheTransaction() {
        CompletableFuture<Boolean> rejected = new CompletableFuture<>();
        try (var producer = begun(Map.of())) {
            producer.send(new ProducerRecord<>(TOPIC, "a"), (metadata, failure) -> {
                try {
                    producer.commitTransaction();
                    rejected.complete(false);
                } catch (IllegalStateException e) {
                    rejected.complete(true);
                }
            });
            assertTrue(rejected.join());
            producer.commitTransaction();
        }
    }

    @Test
    void aSendThatOutlivesItsTransactionDoesNotJoinTheNext() {
        try (var producer = begun(Map.of())) {
            var blocked = new FutureTask<>(() -> producer.send(new ProducerRecord<>("later", "a")));
            Thread sender = new Thread(blocked);
            sender.start();
            await().until(() -> sender.getState() == Thread.State.TIMED_WAITING);
            producer.abortTransaction();
            producer.beginTransaction();
            cluster.createTopic("later", 1);
            assertInstanceOf(
                    IllegalStateException.class,
                    assertThrows(ExecutionException.class, blocked::get).getCause());
            producer.commitTransaction();
            assertEquals(32 << 20, producer.metrics().getOrDefault("buffer-available-bytes", 0.0));
        }
        assertEquals(List.of(), coordinator.outcomes());
    }
}
