package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.Provisioning;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.store.StoreInspection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Data directories that are restored from older copies. Broker 2 is restored, 1 is the witness, and 3 lags. */
class RollbackTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3).option("rollback.check.timeout.ms", "0");
    private final RecoverySteps steps = new RecoverySteps(cluster);

    @BeforeEach
    void start() {
        cluster.startAll();
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "first");
        cluster.awaitHealthy();
    }

    @Test
    void restoredNodeWaitsForTheWitnessAlthoughItReachesAMajority() throws IOException {
        restoreWhileThirdLags();
        cluster.start(3);
        cluster.broker(2).option("rollback.check.timeout.ms", "600000");

        steps.assertKeepsWaiting(cluster.broker(2), "{1=[" + cluster.broker(1).peerAddress() + "]}");
        cluster.start(1);

        assertNothingIsLost();
    }

    /** The probe that was in flight at the power cut gets neither a response nor a reset. */
    @Test
    void startingNodeAsksAgainWhenAPeerReturnsFromAPowerCut() {
        cluster.kill(3);
        cluster.broker(1).freeze();
        cluster.broker(3).launch();
        cluster.advance(Duration.ofMillis(500));
        cluster.broker(1).cutPower();
        assertNull(cluster.broker(3).node().broker());

        cluster.start(1);
        cluster.advance(Duration.ofMillis(500));

        assertNotNull(cluster.broker(3).node().broker());
    }

    @Test
    void restoredNodeThatRanAloneIsEvictedWhenTheWitnessReturns() throws IOException {
        restoreWhileThirdLags();
        cluster.start(2);
        cluster.start(1);
        cluster.start(3);

        assertNothingIsLost();
    }

    @Test
    void peerLearnsFromTheWitnessAndDetectsTheRollbackAlone() throws IOException {
        restoreWhileThirdLags();
        cluster.start(1, 3);
        steps.awaitReady(1, 3);
        cluster.kill(1);

        cluster.start(2);
        assertEquals(List.of("ROLLED_BACK"), quarantineCauses(2));
        cluster.start(1);

        assertNothingIsLost();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lateWitnessReportsDivergenceAndKeepsItsRecords(boolean restoredNodeIsUp) throws IOException {
        restoreWhileThirdLags();
        cluster.start(2, 3);
        cluster.via(3).produce("t", 0, "fork");
        if (!restoredNodeIsUp) {
            cluster.kill(2);
        }

        cluster.start(1);
        ScriptedBroker witness = cluster.broker(1);
        assertEquals(List.of("DIVERGED"), quarantineCauses(1));
        assertEquals(1, witness.node().divergences().size());
        if (!restoredNodeIsUp) {
            cluster.start(2);
        }
        steps.awaitReady(1);
        cluster.via(1).produce("t", 0, "last");
        assertEquals(List.of("first", "fork", "last"), cluster.via(1).values("t", 0));
        assertEquals(List.of(), quarantineCauses(2));
        assertEquals(List.of(), quarantineCauses(3));

        Path kept = quarantined(1).getFirst().path();
        assertTrue(payloads(witness, kept).contains("second"));
        witness.disk().rename(kept, Path.of("/reviewed"));
        cluster.await("the report ends", () -> witness.node().divergences().isEmpty());
    }

    /** The link is slow, so for a while only one of nodes 2 and 3 knows that they have met. */
    @ParameterizedTest
    @CsvSource({
        "2, 3, 0",
        "2, 3, 300",
        "2, 3, 600",
        "2, 3, 900",
        "2, 3, 1500",
        "2, 3, 2500",
        "3, 2, 0",
        "3, 2, 300",
        "3, 2, 600",
        "3, 2, 900",
        "3, 2, 1500",
        "3, 2, 2500"
    })
    void witnessThatReturnsDuringAnAdmissionQuarantinesOneNode(int slowFrom, int slowTo, int afterMs)
            throws IOException {
        restoreWhileThirdLags();
        cluster.start(3);
        cluster.delay(slowFrom, slowTo, Duration.ofSeconds(1));
        cluster.start(2);
        cluster.advance(Duration.ofMillis(afterMs));

        cluster.start(1);
        cluster.advance(Duration.ofSeconds(5));
        cluster.heal();

        List<List<String>> causes = List.of(quarantineCauses(1), quarantineCauses(2), quarantineCauses(3));
        assertEquals(1, causes.stream().mapToInt(List::size).sum(), causes::toString);
        steps.awaitReady(1, 2, 3);
        cluster.via(3).produce("t", 0, "last");
    }

    @Test
    void wholeClusterIsRestoredFromColdCopies() throws IOException {
        cluster.kill(1, 2, 3);
        IntStream.of(1, 2, 3).forEach(id -> cluster.broker(id).snapshotDisk());
        cluster.startAll();
        cluster.via(1).produce("t", 0, "second");
        cluster.kill(1, 2, 3);

        IntStream.of(1, 2, 3).forEach(id -> cluster.broker(id).restoreDisk());
        cluster.startAll();
        cluster.via(1).produce("t", 0, "last");

        assertEquals(List.of("first", "last"), cluster.via(1).values("t", 0));
        for (int id = 1; id <= 3; id++) {
            assertEquals(List.of(), quarantineCauses(id));
        }
    }

    private void restoreWhileThirdLags() {
        cluster.kill(2, 3);
        cluster.broker(2).snapshotDisk();
        cluster.start(2);
        cluster.via(1).produce("t", 0, "second");
        cluster.kill(1, 2);
        cluster.broker(2).restoreDisk();
    }

    private void assertNothingIsLost() throws IOException {
        steps.awaitReady(2);
        cluster.via(2).produce("t", 0, "last");
        assertEquals(List.of("first", "second", "last"), cluster.via(2).values("t", 0));
        assertEquals(List.of(), quarantineCauses(1));
        assertEquals(List.of("ROLLED_BACK"), quarantineCauses(2));
        assertEquals(List.of(), cluster.broker(2).node().divergences());
    }

    private List<Provisioning.Quarantined> quarantined(int id) throws IOException {
        ScriptedBroker broker = cluster.broker(id);
        return new Provisioning(broker.disk(), List.of(broker.path("")), UUID::randomUUID).quarantined();
    }

    private List<String> quarantineCauses(int id) throws IOException {
        return quarantined(id).stream()
                .map(one -> one.reason().substring(0, one.reason().indexOf(':')))
                .toList();
    }

    /** Returns the entries of the last replica in a data directory, as text. */
    private static String payloads(ScriptedBroker broker, Path directory) throws IOException {
        StringBuilder payloads = new StringBuilder();
        try (StoreInspection store = StoreInspection.open(broker.disk().afterKill(), directory)) {
            store.entries(
                    store.replicas().getLast(),
                    entry -> payloads.append(StandardCharsets.ISO_8859_1.decode(EntryFrame.payload(entry))));
        }
        return payloads.toString();
    }
}
