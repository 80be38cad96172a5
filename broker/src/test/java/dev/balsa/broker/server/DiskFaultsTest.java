package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.PartitionWriteResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three brokers, some of whose disks are full, fail or hang. */
@Tag("full")
class DiskFaultsTest {
    private static final int PARTITIONS = 6;

    @TempDir
    Path directory;

    private final Map<Integer, ScriptedDisk> disks = new HashMap<>();
    private final Map<Integer, List<String>> acknowledged = new HashMap<>();
    private LocalBrokers brokers;

    @BeforeEach
    void start() throws Exception {
        brokers = new LocalBrokers(directory, 3, 3).option("journal.count", "2");
        for (int id = 1; id <= 3; id++) {
            disks.put(id, new ScriptedDisk());
            brokers.start(id, disk(id));
        }
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, "t", PARTITIONS, 3);
        writeToAll(1);
    }

    @AfterEach
    void stop() {
        disks.values().forEach(ScriptedDisk::release);
        brokers.close();
    }

    private ScriptedDisk disk(int id) {
        ScriptedDisk disk = disks.get(id);
        if (disk == null) {
            throw new IllegalArgumentException("no broker " + id);
        }
        return disk;
    }

    private void writeToAll(int via) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            List<String> values = acknowledged.computeIfAbsent(partition, _ -> new ArrayList<>());
            String value = partition + ":" + values.size();
            BrokerCalls.produceWithRetry(brokers, via, "t", partition, value);
            values.add(value);
        }
    }

    private void assertReadable(int via) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            List<String> read = read(via, partition);
            assertTrue(read.containsAll(acknowledged.getOrDefault(partition, List.of())), "partition " + partition);
        }
    }

    /** Retries like a client, since a broker whose disk fills up before the others transfers its leaderships. */
    private List<String> read(int via, int partition) {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).matches("(?s).*NOT?_LEADER.*"))
                .until(() -> BrokerCalls.fetchAll(brokers, via, "t", partition), _ -> true);
    }

    private List<Integer> leaders(int via) {
        return BrokerCalls.metadata(brokers, via).getTopics(0).getPartitionsList().stream()
                .map((PartitionMetadata partition) ->
                        partition.hasLeader() ? partition.getLeader().getLeaderId() : -1)
                .toList();
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions()
                .until(condition);
    }

    private void awaitStatus(int via, int of, Predicate<ClusterBroker> condition) {
        await(
                "status of broker " + of,
                () -> BrokerCalls.cluster(brokers, via).getBrokersList().stream()
                        .anyMatch(broker -> broker.getId() == of && condition.test(broker)));
    }

    @Test
    void fullDiskTransfersLeadershipAndResumesWhenSpaceIsFreed() {
        disk(1).full(true);
        await("the full broker leads no partition", () -> !leaders(2).contains(1));
        awaitStatus(2, 1, broker -> broker.getDisk().equals("READ_ONLY"));
        for (int i = 0; i < 10; i++) {
            writeToAll(2);
        }
        assertReadable(3);
        disk(1).full(false);
        awaitStatus(2, 1, broker -> broker.getDisk().equals("OPEN"));
        // Without broker 3, the quorum needs broker 1.
        brokers.kill(3);
        writeToAll(1);
        assertReadable(1);
        assertEquals(List.of(), brokers.fatal());
    }

    @Test
    void allDisksFullRejectsWritesButServesReads() {
        for (int id = 1; id <= 3; id++) {
            disk(id).full(true);
        }
        for (int id = 1; id <= 3; id++) {
            awaitStatus(2, id, broker -> broker.getDisk().equals("READ_ONLY"));
        }
        await("writes fail with DISK_FULL", () -> produceError(2, 0).equals("DISK_FULL"));
        assertReadable(2);
        int writtenBefore = read(2, 0).size();
        for (int i = 0; i < 20; i++) {
            assertNotEquals("", produceError(2, 0));
        }
        assertEquals(writtenBefore, read(2, 0).size(), "rejected records were not written");
        for (int id = 1; id <= 3; id++) {
            disk(id).full(false);
        }
        writeToAll(2);
        assertReadable(3);
        assertEquals(List.of(), brokers.fatal());
    }

    /** Produces a record and returns the error reason, or an empty string on success. */
    private String produceError(int via, int partition) {
        PartitionWriteResult result = BrokerCalls.produce(brokers, via, "t", partition, "probe");
        return result.hasAppended() ? "" : result.getError().getReason();
    }

    @Test
    void fsyncFailureStopsOnlyItsBroker() {
        int failing = leaders(2).get(0);
        int other = failing % 3 + 1;
        disk(failing).failSyncs(brokers.directory(failing).resolve("journal"));
        writeToAll(other);
        await("a fatal error", () -> brokers.fatal().size() == 1);
        String message = brokers.fatal().getFirst();
        assertTrue(
                message.startsWith("broker " + failing + ":") && message.contains("the journal cannot be written"),
                message);
        assertNotNull(brokers.broker(failing).disk().failure());
        disk(failing).failSyncs(directory);
        writeToAll(other);
        await("the lineage file fails too", () -> brokers.node(failing).failure() != null);
        brokers.kill(failing);
        writeToAll(other);
        assertReadable(other);
        assertEquals(1, brokers.fatal().size());
    }

    @Test
    void stalledDiskTransfersLeadership() {
        int slow = leaders(2).get(0);
        int other = slow % 3 + 1;
        disk(slow).hang();
        writeToAll(other);
        await("the stalled broker leads no partition", () -> !leaders(other).contains(slow));
        disk(slow).release();
        writeToAll(slow);
        assertReadable(slow);
        assertEquals(List.of(), brokers.fatal());
    }

    @Test
    void slowBrokerIsReportedAndTransfersLeadershipUntilItRecovers() {
        int slow = leaders(2).get(0);
        int other = slow % 3 + 1;
        Callable<Boolean> isReported = () -> BrokerCalls.cluster(brokers, other).getWarningsList().stream()
                .anyMatch(warning -> warning.getKind().equals("BROKER_SLOW") && warning.getBrokerId() == slow);
        disk(slow).delaySyncs(Duration.ofMillis(600));
        TransactionCalls.eventually(() -> {
            writeToAll(other);
            return isReported.call() && !leaders(other).contains(slow);
        });
        disk(slow).release();
        TransactionCalls.eventually(() -> !isReported.call());
        assertReadable(slow);
    }
}
