package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.Provisioning;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.io.ReadOnlyFileIo;
import dev.balsa.log.store.StoreInspection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Data directories that are restored from older copies. Broker 2 is restored, 1 is the witness, and 3 lags. */
@Tag("full")
class RollbackTest {
    @TempDir
    private Path directory;

    private LocalBrokers brokers;

    @BeforeEach
    void start() throws Exception {
        brokers = new LocalBrokers(directory, 3, 3);
        startAll();
        BrokerCalls.create(brokers, 1, "t", 1, 3);
        produce(1, "first");
        await().until(() -> brokers.runningIds().stream()
                .allMatch(id -> Files.exists(brokers.directory(id).resolve("topics/t-0"))));
    }

    @AfterEach
    void stop() {
        brokers.close();
        assertEquals(List.of(), brokers.fatal());
    }

    @Test
    void restoredNodeWaitsForTheWitnessAlthoughItReachesAMajority() throws Exception {
        restoreWhileThirdLags();
        brokers.start(3);
        brokers.option("rollback.check.timeout.ms", "600000");
        Node restored = brokers.launch(2, brokers.options(2), new NioFileIo());
        await().during(Duration.ofSeconds(1))
                .until(() -> restored.waitingFor().contains("{1=[127.0.0.1:" + brokers.peerPort(1) + "]}"));
        brokers.start(1);

        assertNothingIsLost();
    }

    @Test
    void restoredNodeWaitsForAWitnessThatIsConnectedButSlow() throws Exception {
        restoreWhileThirdLags();
        Node witness = brokers.start(1);
        // Holding the monitor blocks the node's thread, as a long recovery does.
        synchronized (witness) {
            Node restored = brokers.launch(2, brokers.options(2), new NioFileIo());
            await().during(Duration.ofSeconds(8)).until(() -> restored.broker() == null);
        }
        brokers.start(3);

        assertNothingIsLost();
    }

    @Test
    void restoredNodeThatRanAloneIsEvictedWhenTheWitnessReturns() throws Exception {
        restoreWhileThirdLags();
        brokers.start(2);
        brokers.start(1);
        brokers.start(3);

        assertNothingIsLost();
    }

    @Test
    void peerLearnsFromTheWitnessAndDetectsTheRollbackAlone() throws Exception {
        restoreWhileThirdLags();
        brokers.start(1);
        brokers.start(3);
        BrokerCalls.awaitReady(brokers);
        brokers.stop(1);
        brokers.start(2);
        assertEquals(List.of("ROLLED_BACK"), quarantined(2));
        brokers.start(1);

        assertNothingIsLost();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lateWitnessReportsDivergenceAndKeepsItsRecords(boolean restoredNodeIsUp) throws Exception {
        restoreWhileThirdLags();
        brokers.start(2);
        brokers.start(3);
        produce(3, "fork");
        if (!restoredNodeIsUp) {
            brokers.stop(2);
        }
        Node witness = brokers.start(1);
        assertEquals(List.of("DIVERGED"), quarantined(1));
        assertEquals(1, witness.divergences().size());
        if (!restoredNodeIsUp) {
            brokers.start(2);
        }
        await().until(witness::isReady);
        produce(1, "last");
        assertEquals(List.of("first", "fork", "last"), values(1));
        assertEquals(List.of(), quarantined(2));
        assertEquals(List.of(), quarantined(3));

        Path kept = provisioning(1).quarantined().getFirst().path();
        StringBuilder payloads = new StringBuilder();
        try (StoreInspection store = StoreInspection.open(new ReadOnlyFileIo(), kept)) {
            store.entries(
                    store.replicas().getLast(),
                    entry -> payloads.append(StandardCharsets.ISO_8859_1.decode(EntryFrame.payload(entry))));
        }
        assertTrue(payloads.toString().contains("second"));
        Files.move(kept, directory.resolve("reviewed"));
        await().until(() -> witness.divergences().isEmpty());
    }

    @Test
    void wholeClusterIsRestoredFromColdCopies() throws Exception {
        brokers.runningIds().forEach(brokers::stop);
        for (int id = 1; id <= 3; id++) {
            backUp(id);
        }
        startAll();
        produce(1, "second");
        brokers.runningIds().forEach(brokers::stop);
        for (int id = 1; id <= 3; id++) {
            restore(id);
        }
        startAll();
        produce(1, "last");

        assertEquals(List.of("first", "last"), values(1));
        for (int id = 1; id <= 3; id++) {
            assertEquals(List.of(), quarantined(id));
        }
    }

    private void assertNothingIsLost() throws IOException {
        await().until(brokers.node(2)::isReady);
        produce(2, "last");
        assertEquals(List.of("first", "second", "last"), values(2));
        assertEquals(List.of(), quarantined(1));
        assertEquals(List.of("ROLLED_BACK"), quarantined(2));
        assertEquals(List.of(), brokers.node(2).divergences());
    }

    private void restoreWhileThirdLags() throws Exception {
        brokers.stop(3);
        brokers.stop(2);
        backUp(2);
        brokers.start(2);
        produce(1, "second");
        brokers.kill(1);
        brokers.kill(2);
        restore(2);
    }

    private void startAll() throws Exception {
        for (int id = 1; id <= 3; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
    }

    private void produce(int via, String value) {
        BrokerCalls.produceWithRetry(brokers, via, "t", 0, value);
    }

    /** The writes are not idempotent, so a retry after an unknown outcome can repeat its value. */
    private List<String> values(int via) {
        List<String> values = new ArrayList<>();
        // A broker that has just rejoined may not know the leader; clients retry that error too.
        List<String> fetched = await().pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(error -> String.valueOf(error).contains("NO_LEADER"))
                .until(() -> BrokerCalls.fetchAll(brokers, via, "t", 0), _ -> true);
        for (String value : fetched) {
            if (values.isEmpty() || !values.getLast().equals(value)) {
                values.add(value);
            }
        }
        return values;
    }

    private void backUp(int id) throws IOException {
        try (Stream<Path> files = Files.walk(brokers.directory(id))) {
            for (Path file : files.toList()) {
                Files.copy(
                        file,
                        directory
                                .resolve("copy-" + id)
                                .resolve(brokers.directory(id).relativize(file)));
            }
        }
    }

    private void restore(int id) throws IOException {
        brokers.replaceDisk(id);
        Files.move(directory.resolve("copy-" + id), brokers.directory(id));
    }

    private Provisioning provisioning(int id) {
        return new Provisioning(new NioFileIo(), brokers.directories(id), UUID::randomUUID);
    }

    private List<String> quarantined(int id) throws IOException {
        return provisioning(id).quarantined().stream()
                .map(one -> one.reason().substring(0, one.reason().indexOf(':')))
                .toList();
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(40));
    }
}
