package dev.balsa.broker.server;

import static dev.balsa.broker.server.TieredTopic.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.testing.MemoryObjectStore;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uploads of tiered topics that involve blocking calls, which the simulator cannot run. */
@Tag("full")
class TieringTest {
    @TempDir
    private Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();
    private LocalBrokers brokers;

    private TieredTopic start(int count, Map<String, String> options) throws Exception {
        return start(count, options, Map.of());
    }

    private TieredTopic start(int count, Map<String, String> options, Map<String, String> brokerOptions)
            throws Exception {
        brokers = new LocalBrokers(directory, count, count)
                .objectStore(store)
                .option("log.retention.check.interval.ms", "100")
                .option("object.store.timeout.ms", "2000");
        brokerOptions.forEach(brokers::option);
        for (int id = 1; id <= count; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        return new TieredTopic(brokers, store, "events").create(options);
    }

    @AfterEach
    void stop() {
        List<String> fatal = List.copyOf(brokers.fatal());
        brokers.close();
        assertEquals(List.of(), fatal);
    }

    @Test
    void aCorruptSegmentIsRepairedBeforeItsUploadAndIdleReplicasSleep() throws Exception {
        TieredTopic topic = start(3, Map.of("remote.log.copy.disable", "true"));
        topic.fillTo(3);
        int leader = topic.leader();
        eventually(() -> assertEquals(3, topic.files(leader).size()));
        Path segment = topic.files(leader).getFirst();
        byte[] intact = Files.readAllBytes(segment);
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(TieredTopic.RECORD_BYTES / 2);
            file.write('y');
        }
        assertEquals(List.of(), topic.objects(""));

        topic.alter(Map.of("remote.log.copy.disable", "false"));
        topic.awaitUploaded(2);
        // The corruption moves the leadership. An upload that a former leader has not committed remains as a duplicate.
        List<ByteBuffer> contents = topic.objects(".log").stream()
                .map(key -> ByteBuffer.wrap(store.contents("").get(key)))
                .distinct()
                .toList();
        assertEquals(2, contents.size(), topic.objects(".log")::toString);
        assertArrayEquals(intact, contents.getFirst().array());

        awaitQuiescence();
        topic.alter(Map.of("local.retention.ms", "1"));
        topic.awaitLocalStart(3);
        awaitQuiescence();
        topic.awaitRecords(0, 3);
    }

    @Test
    void anUploadThatAFormerLeaderHasNotCommittedIsCollected() throws Exception {
        TieredTopic topic =
                start(3, Map.of("remote.log.copy.disable", "true"), Map.of("object.store.gc.interval.ms", "1000"));
        topic.fillTo(3);
        AtomicReference<String> abandoned = new AtomicReference<>();
        // Holds up the first upload between its write and its commit.
        Runnable resume = store.block(call -> call.operation() == MemoryObjectStore.Operation.GET
                && call.key().endsWith(".log")
                && !topic.objects(".log").isEmpty()
                && (abandoned.compareAndSet(null, call.key()) || call.key().equals(abandoned.get())));
        try {
            topic.alter(Map.of("remote.log.copy.disable", "false"));
            eventually(() -> assertNotNull(abandoned.get()));
            assertTrue(topic.objects(".log").contains(abandoned.get()));
            var request = TransferLeadershipRequest.newBuilder().setToBroker(topic.leader() % 3 + 1);
            request.getTargetBuilder().setTopic("events");
            eventually(() ->
                    PartitionServiceGrpc.newBlockingStub(brokers.channel(1)).transferLeadership(request.build()));
            topic.awaitUploaded(2);
        } finally {
            resume.run();
        }

        eventually(() -> assertEquals(2, topic.objects(".log").size()));
        assertFalse(topic.objects(".log").contains(abandoned.get()));
        topic.alter(Map.of("local.retention.ms", "1"));
        topic.awaitLocalStart(3);
        topic.awaitRecords(0, 3);
    }

    private void awaitQuiescence() {
        eventually(() -> assertTrue(
                brokers.runningIds().stream().allMatch(id -> brokers.broker(id).awakeReplicas() == 0)));
    }

    @Test
    void anUploadThatHangsIsAbandoned() throws Exception {
        TieredTopic topic = start(1, Map.of());
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Runnable resume = store.block(call -> call.operation() == MemoryObjectStore.Operation.PUT
                && call.key().endsWith(".log")
                && isFirst.getAndSet(false));
        try {
            topic.fillTo(3);
            eventually(() -> assertTrue(topic.status().uploadLagBytes() > 2 * TieredTopic.RECORD_BYTES
                    && topic.status().uploadLagMs() > 0));
            topic.awaitUploaded(2);
        } finally {
            resume.run();
        }
    }
}
