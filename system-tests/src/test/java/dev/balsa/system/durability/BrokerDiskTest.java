package dev.balsa.system.durability;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.disk.LoopVolume;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.system.support.KeyedLoad;
import dev.balsa.system.support.LogContents;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs three broker processes under load, one of them on a small file system that fails or fills up. */
@Tag("full")
@Timeout(180)
class BrokerDiskTest {
    private static final String TOPIC = "logs";
    private static final int PARTITIONS = 6;
    private static final int FAULTY_BROKER = 1;
    private static final int DISK_FAILED = 74;
    private static final long VOLUME_BYTES = 256L << 20;
    /** The volume has room for about 110 MiB of records. This rate writes half of that until a test times out. */
    private static final int RECORDS_PER_SECOND = 1_500;

    private static final List<String> OPTIONS = List.of("journal.file.bytes=8MiB", "journal.files=4");
    private static final Path HOME = Path.of("target/clusters/broker-disk").toAbsolutePath();

    private ProcessCluster cluster;
    private LoopVolume volume;
    private Process faultyProcess;
    private BalsaAdmin admin;
    private KeyedLoad load;

    @BeforeAll
    static void requireLoopVolumes() {
        Requirement.loop(HOME);
    }

    @BeforeEach
    void start() throws IOException {
        LoopVolume.removeLeftover(HOME.resolve("cluster/broker-1/data"));
        cluster = ProcessCluster.in(HOME, 3, OPTIONS);
        volume = LoopVolume.create(
                HOME.resolve("disk.img"), cluster.brokerDirectory(FAULTY_BROKER).resolve("data"), VOLUME_BYTES);
        cluster.up();
        // Restart the broker as a child process, to get its exit code.
        cluster.kill(FAULTY_BROKER);
        faultyProcess = cluster.start(FAULTY_BROKER);
        admin = new BalsaAdmin(Map.of("bootstrap.servers", cluster.bootstrap()));
        // Rejected while the controller considers the broker dead. Its liveness status may predate the kill, so retry
        // instead.
        awaitSoon(
                "the topic is created",
                () -> cluster.balsa(
                                        "topic",
                                        "create",
                                        TOPIC,
                                        "--partitions",
                                        "" + PARTITIONS,
                                        "--replication-factor",
                                        "3")
                                .exitCode()
                        == 0);
        // The other two brokers are a quorum, so the faulty one may still be starting.
        awaitSoon(
                "the cluster is healthy",
                () -> cluster.balsa("cluster", "health").exitCode() == 0);
        load = new KeyedLoad(cluster.bootstrap(), TOPIC, PARTITIONS, 24, RECORDS_PER_SECOND);
        load.start();
        awaitMore(2_000);
    }

    /** Also handles a partially failed start. */
    @AfterEach
    void stop() throws IOException {
        try {
            if (load != null) {
                load.close();
            }
            if (admin != null) {
                admin.close();
            }
        } finally {
            if (faultyProcess != null) {
                faultyProcess.destroyForcibly();
                faultyProcess.onExit().join();
            }
            cluster.close();
            if (volume != null) {
                volume.close();
            }
        }
    }

    private static void awaitSoon(String what, Callable<Boolean> condition) {
        await(what)
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions()
                .until(condition);
    }

    private void awaitMore(long records) {
        long target = load.acknowledgedCount() + records;
        try {
            awaitSoon(records + " more records", () -> load.acknowledgedCount() >= target);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "writes have stopped: " + admin.describeCluster().problems(), e);
        }
    }

    private boolean hasDiskState(String state) {
        return admin.describeCluster().brokers().stream()
                .anyMatch(
                        broker -> broker.id() == FAULTY_BROKER && broker.disk().equals(state));
    }

    private void assertNothingIsMissing() throws Exception {
        load.finish();
        assertEquals(List.of(), load.failures());
        LogContents log = LogContents.read(cluster.bootstrap(), TOPIC, PARTITIONS);
        assertEquals(List.of(), log.violations(load));
    }

    @Test
    void brokerExitsWithDedicatedCodeOnDiskFailure() throws Exception {
        volume.cutPower();
        assertTrue(faultyProcess.waitFor(30, TimeUnit.SECONDS), "the broker must exit after a disk failure");
        String log = Files.readString(cluster.brokerDirectory(FAULTY_BROKER).resolve("server.log"));
        assertEquals(DISK_FAILED, faultyProcess.exitValue(), log);
        assertTrue(log.contains("the disk has failed and this broker exits with 74"), "the exit reason must be logged");
        awaitMore(2_000);
        volume.restorePower();
        cluster.up();
        assertNothingIsMissing();
    }

    @Test
    void fullDiskIsReadOnlyUntilSpaceIsFreed() throws Exception {
        Path filler = volume.mountPoint().resolve("filler");
        fill(filler);
        awaitSoon("read-only", () -> hasDiskState("READ_ONLY"));
        awaitSoon(
                "leads nothing",
                () -> admin.describeTopic(TOPIC).partitions().stream()
                        .noneMatch(partition -> partition.leader() == FAULTY_BROKER));
        awaitMore(5_000);
        assertTrue(faultyProcess.isAlive(), "the broker must survive a full disk");

        Files.delete(filler);
        awaitSoon("open again", () -> hasDiskState("OPEN"));
        // Every quorum now needs the recovered broker.
        cluster.kill(3);
        awaitMore(2_000);
        assertTrue(faultyProcess.isAlive(), "the broker must recover without a restart");
        cluster.up();
        assertNothingIsMissing();
    }

    /** Fills the file system completely. */
    private static void fill(Path file) {
        byte[] zeros = new byte[1 << 20];
        IOException full = assertThrows(IOException.class, () -> {
            try (OutputStream out = Files.newOutputStream(file)) {
                for (long written = 0; written < 2 * VOLUME_BYTES; written += zeros.length) {
                    out.write(zeros);
                }
            }
        });
        assertTrue(String.valueOf(full.getMessage()).contains("No space left"), full.getMessage());
    }
}
