package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 3 falls behind on a full disk, and retention frees it although it never receives the LOG_START entry. */
@Tag("full")
class FullFollowerTest extends RecoveryFixture {
    private static final int SEGMENTS = 8;

    private final ScriptedDisk disk = new ScriptedDisk();

    @BeforeEach
    void shortenRetention(@TempDir Path directory) throws Exception {
        connect(new LocalBrokers(directory, 3, 3).option("log.retention.check.interval.ms", "100"), 3);
        start(1, 2);
        brokers.start(3, disk);
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, "t", 1, 3);
        for (int i = 0; i < SEGMENTS; i++) {
            BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "x".repeat(600_000));
        }
        awaitHealthy();
        await().until(() -> segments() >= SEGMENTS);
        disk.reportFree(20 << 20);
        await().until(() -> {
            BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "missed");
            return reports("lagging.* 3: t-0.*once its disk has space");
        });

        alter("retention.bytes", "2MiB");
        await().until(() -> segments() <= SEGMENTS / 2);
    }

    @Test
    void followerCatchesUpAfterACrash() throws Exception {
        awaitInSync(1, 2);
        kill(3);
        start(3);
        awaitHealthy();
        awaitInSync(1, 2, 3);
    }

    private void awaitInSync(Integer... expected) {
        for (int id : brokers.runningIds()) {
            MetadataApi metadata = brokers.broker(id).api().metadata();
            await().until(
                            () -> Set.copyOf(metadata.inSync(
                                    metadata.topic("t").partitions().getFirst())),
                            Set.of(expected)::equals);
        }
    }

    @Test
    void compactionAfterAForcedRecoveryDoesNotTakeTheGapForCorruption() {
        kill(1, 2);
        disk.reportFree(Long.MAX_VALUE);
        recover(1, 2);
        alter("cleanup.policy", "compact");
        await().until(() -> segments() == 1);
        assertFalse(reports(".*corrupt.*"));
    }

    private void alter(String option, String value) {
        TransactionCalls.retry(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(3))
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName("t")
                        .putSetConfigs(option, value)
                        .build()));
    }

    private boolean reports(String pattern) {
        return admin.describeCluster().problems().stream()
                .anyMatch(problem -> problem.message().matches(pattern));
    }

    private long segments() throws IOException {
        Path partition = brokers.directory(3).resolve("topics/t-0");
        try (Stream<Path> files = Files.exists(partition) ? Files.list(partition) : Stream.empty()) {
            return files.filter(file -> file.toString().endsWith(".log")).count();
        }
    }
}
