package dev.balsa.system.operations;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.cli.ExitCode;
import dev.balsa.system.support.Settings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Recovers a cluster of {@code balsa up} that has lost two of its three data directories. */
@Tag("full")
@Timeout(300)
class LocalRecoveryTest {
    private static final String RECORDS = "a\nb\n";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    void upReplacesTheBrokersThatARecoveryHasDeclaredLost() throws IOException {
        try (ProcessCluster cluster = cluster("recover-first")) {
            loseMajority(cluster);
            cluster.balsa("cluster", "recover", "--execute", "--lost-brokers", "2,3")
                    .expectSuccess();
            cluster.up();
            assertRecovered(cluster);
        }
    }

    @Test
    void upAsksForARecoveryAndWaitsForIt() throws Exception {
        try (ProcessCluster cluster = cluster("up-first");
                ExecutorService terminal = Executors.newSingleThreadExecutor()) {
            loseMajority(cluster);
            Future<CommandResult> up = terminal.submit(cluster::up);
            await("a plan that reaches all brokers").atMost(TIMEOUT).until(() -> {
                String plan = cluster.balsa("cluster", "recover").output();
                return plan.contains("__metadata-0") && !plan.contains("--lost-brokers");
            });
            cluster.balsa("cluster", "recover", "--execute").expectSuccess();
            String progress = up.get().errors();
            assertTrue(progress.contains("run `balsa cluster recover`"), progress);
            assertRecovered(cluster);
        }
    }

    private static ProcessCluster cluster(String name) throws IOException {
        return ProcessCluster.in(Path.of("target/clusters", name).toAbsolutePath(), 3, Settings.SMALL_JOURNAL);
    }

    private static void loseMajority(ProcessCluster cluster) throws IOException {
        cluster.up();
        cluster.balsa("topic", "create", "t").expectSuccess();
        cluster.balsa(new ByteArrayInputStream(RECORDS.getBytes(StandardCharsets.UTF_8)), "produce", "t")
                .expectSuccess();
        await("the records on all replicas")
                .atMost(TIMEOUT)
                .until(() -> cluster.balsa("topic", "describe", "t").output().matches("(?s).* 1,2,3 +1,2,3 +0 +2\n"));
        for (int broker : List.of(2, 3)) {
            cluster.kill(broker);
            Path directory = cluster.brokerDirectory(broker);
            Files.move(directory.resolve("data"), directory.resolve("lost"));
        }
    }

    private static void assertRecovered(ProcessCluster cluster) throws IOException {
        await("a healthy cluster")
                .atMost(TIMEOUT)
                .until(() -> cluster.balsa("cluster", "health").exitCode() == ExitCode.OK);
        assertEquals(
                RECORDS,
                cluster.balsa("consume", "t", "--from", "earliest", "--until-end")
                        .expectSuccess()
                        .output());
    }
}
