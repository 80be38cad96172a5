package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts brokers with other numbers of event loops and journals, on real disks and threads. */
@Tag("full")
class JournalCountChangeTest {
    private static final int PARTITIONS = 8;

    @TempDir
    Path directory;

    private final List<String> written = new ArrayList<>();

    @Test
    void brokersKeepTheirReplicasWhenTheCountChanges() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            brokers.assumeHeap(1L << 30);
            brokers.option("raft.loops", "4");
            for (int id = 1; id <= 3; id++) {
                brokers.start(id);
            }
            BrokerCalls.awaitReady(brokers);
            BrokerCalls.create(brokers, 1, "kept", PARTITIONS, 3);
            BrokerCalls.create(brokers, 1, "recreated", PARTITIONS, 3);
            write(brokers, 1, "first");
            assertJournals(brokers, 1, 4);

            restart(brokers, 1, /* loops= */ 6);
            assertJournals(brokers, 1, 6);
            restart(brokers, 2, /* loops= */ 1);
            assertJournals(brokers, 2, 4);

            TopicServiceGrpc.newBlockingStub(brokers.channel(3))
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("recreated").build());
            BrokerCalls.create(brokers, 3, "recreated", PARTITIONS, 3);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                BrokerCalls.produceWithRetry(brokers, 3, "recreated", partition, "new");
            }

            IntStream.rangeClosed(1, 3).forEach(brokers::kill);
            brokers.option("raft.loops", "3");
            brokers.start(1);
            brokers.start(2);
            brokers.start(3);
            BrokerCalls.awaitReady(brokers);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                // A retry may have written a value twice.
                assertEquals(written, distinct(brokers, "kept", partition));
                assertEquals(List.of("new"), distinct(brokers, "recreated", partition));
            }
            for (int id = 1; id <= 3; id++) {
                assertTrue(Files.notExists(brokers.directory(id).resolve("quarantine")), "taken for a rollback");
                assertTrue(Files.notExists(brokers.directory(id).resolve("orphans")));
            }
            assertEquals(List.of(), brokers.fatal());
        }
    }

    private void restart(LocalBrokers brokers, int id, int loops) throws Exception {
        brokers.kill(id);
        write(brokers, id % 3 + 1, "without " + id);
        brokers.option("raft.loops", Integer.toString(loops)).start(id);
        BrokerCalls.awaitReady(brokers);
        write(brokers, id, "with " + id);
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreExceptionsMatching(BrokerCalls::isUnavailable)
                .until(() -> BrokerCalls.cluster(brokers, id).getUnderReplicatedCount() == 0);
    }

    private void write(LocalBrokers brokers, int id, String value) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            BrokerCalls.produceWithRetry(brokers, id, "kept", partition, value);
        }
        written.add(value);
    }

    private static List<String> distinct(LocalBrokers brokers, String topic, int partition) {
        return BrokerCalls.fetchAllWithRetry(brokers, 1, topic, partition).stream()
                .distinct()
                .toList();
    }

    private static void assertJournals(LocalBrokers brokers, int id, int count) {
        assertTrue(Files.exists(brokers.directory(id).resolve("balsa.journals." + count)), count + " journals");
    }
}
