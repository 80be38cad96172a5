package dev.balsa.system.operations;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.system.support.Settings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the health commands against broker processes that freeze one after another. */
@Tag("full")
@Timeout(180)
class HealthCommandsTest {
    @Test
    void frozenBrokersAreReportedEvenIfTheyComeFirstInTheBootstrapList() throws IOException {
        Path home = Path.of("target/clusters/health").toAbsolutePath();
        try (ProcessCluster cluster = ProcessCluster.in(home, 3, Settings.SMALL_JOURNAL);
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            cluster.up();
            cluster.balsa("topic", "create", "t").expectSuccess();
            cluster.balsa(new ByteArrayInputStream("a\nb\n".getBytes(StandardCharsets.UTF_8)), "produce", "t")
                    .expectSuccess();
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> cluster.balsa("cluster", "health").output().startsWith("healthy: 3 "));
            String described = cluster.balsa("topic", "describe", "t").output();
            assertTrue(described.matches("(?s).* 1,2,3 +1,2,3 +0 +2\n"), described);

            cluster.pause(1);
            cluster.pause(2);
            assertFalse(
                    assertTimeout(Duration.ofSeconds(5), admin::describeCluster).isHealthy());
            CommandResult health = cluster.balsa("cluster", "health");
            assertEquals(ExitCode.UNHEALTHY, health.exitCode());
            assertTrue(health.output().contains("the controller quorum has no leader"), health::output);
            String status = cluster.balsa("cluster", "status", "-o", "json").output();
            assertTrue(status.contains("\"leaderless\":[\"t-0\"]"), status);
            described = cluster.balsa("topic", "describe", "t").output();
            assertTrue(described.matches("(?s).*\n0 +none .*UNREACHABLE.*"), described);
            String plan = cluster.balsa("cluster", "recover").output();
            assertTrue(plan.contains("--lost-brokers 1,2"), plan);
        }
    }
}
