package dev.balsa.system.group;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.OperatingSystemMXBean;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.system.support.LogContents;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Member processes consume six partitions under load while they join, close, are killed, paused, restarted and
 * replaced, and their coordinator is killed. Verifies that no record is lost or read by two members of one generation,
 * committed offsets never decrease, and no healthy member is evicted.
 *
 * <p>For a longer, randomised run: {@code mvn verify -Pfull -pl system-tests -am -Dtest=GroupKillTest
 * -Dsurefire.failIfNoSpecifiedTests=false -Dbalsa.test.args="-Dbalsa.chaos.group.minutes=10"}. On an idle machine this
 * also enforces the latency bounds.
 */
@Tag("full")
@Timeout(3_600)
class GroupKillTest {
    private static final long MINUTES = Long.getLong("balsa.chaos.group.minutes", 0);
    private static final long SEED = Long.getLong("balsa.chaos.seed", 20_260_501L);
    private static final double IDLE_LOAD = 0.1;
    private static final Path HOME = Path.of("target/clusters/groups").toAbsolutePath();

    private final SplittableRandom random = new SplittableRandom(SEED);

    @Test
    void groupGuaranteesHoldUnderFaults() throws Exception {
        boolean isIdle = MINUTES > 0 && isMachineIdle();
        Path histories = emptied(HOME.resolve("members"));
        try (ProcessCluster cluster = ProcessCluster.in(HOME, 3, List.of(ProcessCluster.NO_LEADER_BALANCING))) {
            cluster.up();
            cluster.balsa(
                            "topic",
                            "create",
                            GroupRun.TOPIC,
                            "--partitions",
                            "" + GroupRun.PARTITIONS,
                            "--replication-factor",
                            "3")
                    .expectSuccess();
            try (GroupRun run = new GroupRun(cluster, histories, random, MINUTES > 0)) {
                long untilNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(MINUTES);
                run.begin(2);
                eachOnce(run);
                inRandomOrder(run, untilNanos);
                GroupHistory history = run.finish();
                List<GroupMetrics.Metric> metrics = GroupMetrics.of(history);
                System.out.println("Consumer group faults, seed " + SEED + ", "
                        + history.actions().size() + " actions, " + run.load().sentCount()
                        + " records"
                        + (isIdle ? ", the machine was idle" : "") + System.lineSeparator()
                        + GroupMetrics.table(metrics));
                assertEquals(List.of(), GroupChecker.findings(history), "seed " + SEED + ", histories in " + histories);
                assertEquals(List.of(), run.load().failures(), "the producer must end with success");
                LogContents log = LogContents.read(cluster.bootstrap(), GroupRun.TOPIC, GroupRun.PARTITIONS);
                assertEquals(List.of(), log.violations(run.load()));
                for (GroupMetrics.Metric metric : metrics) {
                    assertTrue(!metric.millis().isEmpty(), "inconclusive: no samples of " + metric.name());
                    assertTrue(!isIdle || metric.isWithinBounds(), metric::row);
                }
            }
        }
    }

    private static void eachOnce(GroupRun run) throws IOException, InterruptedException {
        run.doNothing();
        run.join();
        run.closeOne();
        run.restartStaticMember();
        run.killCoordinator();
        run.join();
        run.killOne();
        run.pauseOne();
        run.replacePaused();
    }

    private void inRandomOrder(GroupRun run, long untilNanos) throws IOException, InterruptedException {
        while (System.nanoTime() - untilNanos < 0) {
            if (run.dynamicMembers() < 2) {
                run.join();
                continue;
            }
            switch (random.nextInt(9)) {
                case 0 -> run.closeOne();
                case 1 -> run.killOne();
                case 2 -> run.restartStaticMember();
                case 3 -> run.pauseOne();
                case 4 -> run.killCoordinator();
                case 5 -> run.replacePaused();
                case 6 -> run.doNothing();
                default -> {
                    if (run.dynamicMembers() < 7) {
                        run.join();
                    }
                }
            }
        }
    }

    /** Samples CPU usage over a few seconds, since the load average lags. */
    private static boolean isMachineIdle() {
        OperatingSystemMXBean machine = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        double ignored = machine.getCpuLoad();
        await().pollDelay(Duration.ofSeconds(5)).until(() -> true);
        return machine.getCpuLoad() < IDLE_LOAD;
    }

    private static Path emptied(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        return Files.createDirectories(directory);
    }
}
