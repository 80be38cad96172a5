package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.ScriptedCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A replica that is moved away and back starts with an empty state. */
class ReturningReplicaTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3).startAll();

    /** A forced recovery from the new log would otherwise halt after a crash, with a state that is ahead of it. */
    @Test
    void aCrashDoesNotPutTheOldStateBesideTheNewLog() {
        cluster.via(2).createTopic("t", 1, 3);
        for (int i = 0; i < 20; i++) {
            cluster.eventually(() -> cluster.via(2).produce("t", 0, "record"));
        }
        // In most rounds a periodic flush comes first, or the crash loses little.
        for (int round = 0; round < 30; round++) {
            moveAwayAndBack();
            cluster.heal();
        }
    }

    private void moveAwayAndBack() {
        cluster.awaitHealthy();
        cluster.stop(1);
        cluster.start(1);
        cluster.awaitHealthy();
        cluster.eventually(() -> cluster.via(2).reassign("t", 0, List.of(2, 3)));
        cluster.await("the replica is deleted", () -> !cluster.broker(1).hasFile("topics/t-0"));
        // Broker 1 must crash before it has copied the log, which would give it a state again.
        cluster.delay(2, 1, Duration.ofMillis(5));
        cluster.delay(3, 1, Duration.ofMillis(5));
        cluster.eventually(() -> cluster.via(2).startReassignment("t", 0, List.of(2, 3, 1)));
        while (cluster.broker(1).findReplica("t-0").isEmpty()
                && cluster.elapsed().toMinutes() < 10) {
            cluster.advance(Duration.ofMillis(1));
        }
        cluster.isolate(1);
        cluster.advance(Duration.ofMillis(20));
        cluster.kill(1);
        cluster.broker(1).launch();
        cluster.advance(Duration.ofSeconds(10));

        CompletableFuture<Long> stateIndex =
                new TieredTopic(cluster, "t").replica(1).recovery().stateIndex();
        cluster.await("the replica responds", stateIndex::isDone);
        assertEquals(0, stateIndex.resultNow());
    }
}
