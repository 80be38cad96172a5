package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.io.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.IntStream;

/** Steps that the scenarios with lost, restored and copied disks share. */
record RecoverySteps(ScriptedCluster cluster) {
    /** Starts the stopped brokers with empty disks. */
    void replace(int... ids) {
        IntStream.of(ids).forEach(id -> cluster.broker(id).wipe());
        cluster.start(ids);
    }

    /** Waits until the brokers are registered and have caught up with the metadata. */
    void awaitReady(int... ids) {
        for (int id : ids) {
            cluster.await(
                    "broker " + id + " is ready",
                    () -> cluster.broker(id).node().isReady());
        }
    }

    /** Asserts the property now and every 50 ms of the period, without retries. */
    void assertThroughout(Duration period, Runnable assertion) {
        Duration end = cluster.elapsed().plus(period);
        assertion.run();
        while (cluster.elapsed().compareTo(end) < 0) {
            cluster.advance(Duration.ofMillis(50));
            assertion.run();
        }
    }

    /** Launches a node that must come to wait for this reason, and must never start its broker. */
    void assertKeepsWaiting(ScriptedBroker waiting, String reason) {
        waiting.launch();
        cluster.advance(Duration.ofMillis(1));
        Runnable namesReason = () -> assertTrue(
                waiting.node().waitingFor().orElse("").contains(reason),
                () -> waiting.node().waitingFor().toString());
        cluster.eventually(namesReason);
        assertThroughout(Duration.ofSeconds(10), () -> {
            namesReason.run();
            assertNull(waiting.node().broker());
        });
    }

    /** Writes a file to the disk of a stopped broker. */
    static void write(ScriptedBroker broker, String relative, byte[] content) throws IOException {
        Path path = broker.path(relative);
        broker.disk().createDirectories(Objects.requireNonNull(path.getParent()));
        try (FileHandle file = broker.disk().create(path)) {
            file.write(ByteBuffer.wrap(content), 0);
            file.force();
        }
    }
}
