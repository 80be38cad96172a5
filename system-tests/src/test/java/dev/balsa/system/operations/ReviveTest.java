package dev.balsa.system.operations;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.system.support.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that {@code balsa up} restarts stopped brokers. */
@Tag("full")
@Timeout(120)
class ReviveTest {
    @Test
    void upRestartsBrokerThatExitsAfterBeingSeenAlive() throws Exception {
        Path home = Path.of("target/clusters/revive").toAbsolutePath();
        try (ProcessCluster cluster = ProcessCluster.in(home, 1, Settings.SMALL_JOURNAL)) {
            cluster.up();
            // The process exists but does not respond, like a killed process that is still releasing its memory.
            cluster.pause(1);
            Path profile = home.resolve("profile.properties");
            Files.delete(profile);
            try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
                Future<CommandResult> up = executor.submit(cluster::up);
                // The profile is written after `up` has checked which brokers are running.
                await().atMost(Duration.ofSeconds(60)).until(() -> Files.exists(profile));
                cluster.kill(1);
                up.get();
            }
            assertTrue(cluster.process(1).isAlive());
        }
    }

    /**
     * The first broker cannot become ready alone, so {@code up} must notice the others exiting while it waits for that
     * one.
     */
    @Test
    void aMajorityThatIsStillExitingIsStartedAgain() throws Exception {
        Path home = Path.of("target/clusters/revive-majority").toAbsolutePath();
        try (ProcessCluster cluster = ProcessCluster.in(home, 3, Settings.SMALL_JOURNAL);
                ExecutorService executor = Executors.newSingleThreadExecutor()) {
            cluster.up();
            cluster.kill(1);
            cluster.pause(2);
            cluster.pause(3);
            Path profile = home.resolve("profile.properties");
            Files.delete(profile);
            Future<CommandResult> up = executor.submit(cluster::up);
            await().atMost(Duration.ofSeconds(60)).until(() -> Files.exists(profile));
            cluster.kill(2);
            cluster.kill(3);
            up.get();

            cluster.balsa("topic", "create", "t", "--replication-factor", "3").expectSuccess();
        }
    }
}
