package dev.balsa.system.durability;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.disk.BrokerDisk;
import dev.balsa.chaos.disk.LoopVolume;
import dev.balsa.system.support.KeyedLoad;
import dev.balsa.system.support.LogContents;
import dev.balsa.system.support.Replicas;
import dev.balsa.system.support.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Cuts the power of all brokers simultaneously under load, each on its own file system. Every record acknowledged with
 * acks=all must survive. Unlike a kill, a power cut loses unsynced data.
 */
@Tag("system")
@Timeout(300)
class PowerCutTest {
    private static final String TOPIC = "logs";
    private static final int PARTITIONS = 6;
    private static final int BROKERS = 3;
    private static final int CUTS = 2;
    private static final long VOLUME_BYTES = 768L << 20;
    private static final long RECORDS_BETWEEN = 10_000;
    private static final List<String> OPTIONS = Stream.concat(
                    Settings.STABLE_LEADERS.stream(), Stream.of(BrokerDisk.BUFFERED_JOURNAL_OPTION))
            .toList();
    private static final Path HOME = Path.of("target/clusters/power-cut").toAbsolutePath();

    @BeforeAll
    static void requireLoopVolumes() {
        Requirement.loop(HOME);
    }

    @Test
    void cuttingThePowerOfAllBrokersLosesNothing() throws Exception {
        List<LoopVolume> volumes = new ArrayList<>();
        for (int id = 1; id <= BROKERS; id++) {
            LoopVolume.removeLeftover(HOME.resolve("cluster/broker-" + id));
        }
        try (ProcessCluster cluster = ProcessCluster.in(HOME, BROKERS, OPTIONS)) {
            for (int id = 1; id <= BROKERS; id++) {
                volumes.add(LoopVolume.create(
                        HOME.resolve("disk-" + id + ".img"), cluster.brokerDirectory(id), VOLUME_BYTES));
            }
            cluster.up();
            cluster.balsa("topic", "create", TOPIC, "--partitions", "" + PARTITIONS, "--replication-factor", "3")
                    .expectSuccess();
            try (KeyedLoad load = new KeyedLoad(cluster.bootstrap(), TOPIC, PARTITIONS, 60)) {
                load.start();
                for (int cut = 1; cut <= CUTS; cut++) {
                    long target = load.acknowledgedCount() + RECORDS_BETWEEN;
                    await().atMost(Duration.ofSeconds(60)).until(() -> load.acknowledgedCount() >= target);
                    cutPower(cluster, volumes);
                    assertTrue(
                            load.sentCount() > load.acknowledgedCount(), "void: the power cut hit no record in flight");
                    cluster.up();
                }
                long target = load.acknowledgedCount() + RECORDS_BETWEEN;
                await().atMost(Duration.ofSeconds(60)).until(() -> load.acknowledgedCount() >= target);
                load.finish();

                assertEquals(List.of(), load.failures());
                LogContents log = LogContents.read(cluster.bootstrap(), TOPIC, PARTITIONS);
                assertEquals(List.of(), log.violations(load));
                assertEquals(List.of(), Replicas.differences(cluster, TOPIC, PARTITIONS));
            }
        } finally {
            for (LoopVolume volume : volumes) {
                volume.close();
            }
        }
    }

    /** Stops the disks first, so that a broker cannot write anything more before it is killed. */
    private static void cutPower(ProcessCluster cluster, List<LoopVolume> volumes) throws IOException {
        List<ProcessHandle> processes = new ArrayList<>();
        for (int id = 1; id <= BROKERS; id++) {
            processes.add(cluster.process(id));
        }
        for (LoopVolume volume : volumes) {
            volume.cutPower();
        }
        processes.forEach(ProcessHandle::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
        for (LoopVolume volume : volumes) {
            volume.restorePower();
        }
    }
}
