package dev.balsa.system;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.system.support.LoopThreads;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Three broker processes start on this machine, with one event loop and with two, and keep records across a restart.
 * This is the only cluster that {@code mvn verify} runs in real time, so it asserts nothing that depends on timing.
 */
class SmokeTest {
    private static final String RECORDS = "one\ntwo\nthree\n";

    @Test
    void recordsSurviveARestartOfAllBrokers() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.in(
                        Path.of("target/clusters/smoke").toAbsolutePath(), 3, List.of())
                .environment(Map.of("BALSA_REPLICA_LOG_LEVEL", "debug"))
                .commandTimeout(Duration.ofMinutes(10))) {
            cluster.up();
            cluster.balsa("topic", "create", "smoke").expectSuccess();
            // Gives each event loop a group.
            cluster.balsa("topic", "create", "spread", "--partitions", "4").expectSuccess();
            cluster.balsa(new ByteArrayInputStream(RECORDS.getBytes(StandardCharsets.UTF_8)), "produce", "smoke")
                    .expectSuccess();

            for (int id = 1; id <= cluster.brokers(); id++) {
                Path log = cluster.broker(id).log();
                List<String> expected = LoopThreads.expected(cluster.eventLoops(id));
                await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> assertEquals(expected, LoopThreads.of(log)));
            }

            cluster.killAll();
            cluster.up();

            assertEquals(
                    RECORDS,
                    cluster.balsa("consume", "smoke", "--from", "earliest", "--until-end")
                            .expectSuccess()
                            .output());
        }
    }
}
