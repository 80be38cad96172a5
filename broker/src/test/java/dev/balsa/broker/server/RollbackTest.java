package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.log.Provisioning;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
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

/**
 * The rollback scenario that depends on the state of a real connection; the others run in the cluster simulator. Broker
 * 2 is restored from an older copy, 1 is the witness, and 3 lags.
 */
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
