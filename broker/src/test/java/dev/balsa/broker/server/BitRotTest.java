package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Silent corruption in the segments of one of three brokers. */
@Tag("full")
class BitRotTest {
    /** Enough to wrap the journal, so that the first segment is the only local copy of its entries. */
    private static final int RECORDS = 130;

    private static final int RECORD_BYTES = 100_000;

    @TempDir
    Path directory;

    private final List<String> written = new ArrayList<>();
    private LocalBrokers brokers;

    @BeforeEach
    void write() throws Exception {
        brokers = new LocalBrokers(directory, 3, 3);
        for (int id = 1; id <= 3; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, "t", 1, 3);
        for (int i = 0; i < RECORDS; i++) {
            written.add("record " + i + " " + "x".repeat(RECORD_BYTES));
            BrokerCalls.produceWithRetry(brokers, 1, "t", 0, written.getLast());
        }
        Awaitility.await()
                .atMost(Duration.ofSeconds(5))
                .ignoreException(NoSuchFileException.class)
                .until(() -> segments(1).equals(segments(2))
                        && segments(2).equals(segments(3))
                        && segments(1).values().stream()
                                        .mapToLong(ByteBuffer::remaining)
                                        .sum()
                                > (long) RECORDS * RECORD_BYTES);
    }

    @AfterEach
    void stop() {
        brokers.close();
    }

    private Map<String, ByteBuffer> segments(int id) throws IOException {
        return ComparableSegments.read(brokers.directory(id).resolve("topics/t-0"));
    }

    private Path segment(int id) {
        return brokers.directory(id).resolve("topics/t-0/00000000000000000000.log");
    }

    private static void corrupt(Path file, long position, int bytes) throws IOException {
        try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
            byte[] flipped = new byte[bytes];
            opened.seek(position);
            opened.readFully(flipped);
            for (int i = 0; i < bytes; i++) {
                flipped[i] ^= 0x55;
            }
            opened.seek(position);
            opened.write(flipped);
        }
    }

    private int leader() {
        return BrokerCalls.metadata(brokers, 1)
                .getTopics(0)
                .getPartitions(0)
                .getLeader()
                .getLeaderId();
    }

    private ClusterBroker status(int id) {
        return BrokerCalls.cluster(brokers, id).getBrokersList().stream()
                .filter(broker -> broker.getId() == id)
                .findFirst()
                .orElseThrow();
    }

    private void awaitRepaired(int id) {
        Awaitility.await("repair on broker " + id)
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions()
                .until(() -> status(id).getRepairedRanges() > 0 && status(id).getCorruptRanges() == 0);
    }

    @Test
    void repairsCorruptionFoundAtStartup() throws Exception {
        int victim = leader();
        // Without the padding of direct I/O, which a later entry would replace. The leader has none.
        long entryBytes = Math.min(Files.size(segment(1)), Math.min(Files.size(segment(2)), Files.size(segment(3))));
        byte[] intact = Arrays.copyOf(Files.readAllBytes(segment(victim)), (int) entryBytes);
        brokers.stop(victim);
        corrupt(segment(victim), 320_000, 150_000);
        brokers.start(victim);
        BrokerCalls.awaitReady(brokers);
        awaitRepaired(victim);
        assertArrayEquals(intact, Arrays.copyOf(Files.readAllBytes(segment(victim)), intact.length));
        assertEquals(written, BrokerCalls.fetchAll(brokers, victim, "t", 0));
        assertEquals(List.of(), brokers.fatal());
    }

    /** The leader may or may not change: the repair can finish before the leadership transfer. */
    @Test
    void repairsAndNeverServesCorruptionFoundByRead() throws Exception {
        int victim = leader();
        corrupt(segment(victim), 430_000, 3_000);
        Awaitility.await("all records from the current leader")
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsMatching(
                        problem -> problem instanceof AssertionError || problem instanceof RuntimeException)
                .until(() ->
                        BrokerCalls.fetchAll(brokers, victim % 3 + 1, "t", 0).equals(written));
        awaitRepaired(victim);
        assertEquals(List.of(), brokers.fatal());
    }

    /** The only intact copies are on brokers that are down. */
    @Test
    void repairWaitsForAnIntactReplica() throws Exception {
        int victim = leader() % 3 + 1;
        List<Integer> intact = Stream.of(1, 2, 3).filter(id -> id != victim).toList();
        brokers.stop(victim);
        intact.forEach(brokers::stop);
        corrupt(segment(victim), 520_000, 100);
        brokers.start(victim);
        Awaitility.await()
                .atMost(Duration.ofSeconds(10))
                .until(() -> brokers.broker(victim).disk().stats().corruptRanges() > 0);
        brokers.start(intact.getFirst());
        brokers.start(intact.getLast());
        BrokerCalls.awaitReady(brokers);
        awaitRepaired(victim);
        assertTrue(BrokerCalls.fetchAll(brokers, victim, "t", 0).equals(written));
        assertEquals(List.of(), brokers.fatal());
    }

    @Test
    void repairsALargeEntry() throws Exception {
        TransactionCalls.retry(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName("t")
                        .putSetConfigs("max.message.bytes", "16MiB")
                        .build()));
        String value = "x".repeat(10 << 20);
        long offset = BrokerCalls.produceWithRetry(brokers, 1, "t", 0, value).getBaseOffset();
        int victim = leader();
        Path file = segment(victim).resolveSibling("%020d.log".formatted(offset));
        // The next segment shows that the entry is stored, and thus read from the disk.
        long nextOffset =
                BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "next").getBaseOffset();
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> Files.exists(file.resolveSibling("%020d.log".formatted(nextOffset))));
        corrupt(file, 5 << 20, 100);
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptionsInstanceOf(AssertionError.class)
                .until(() -> BrokerCalls.fetchAll(brokers, victim, "t", 0).contains(value)
                        && status(victim).getRepairedRanges() > 0);
    }
}
