package dev.balsa.kafka;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code connections.max.idle.ms} and TCP keepalive on real sockets, set for one listener. */
@Tag("full")
class IdleConnectionTest {
    private KafkaTestCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(
                directory,
                1,
                Map.of(
                        "listener.name.kafka.connections.max.idle.ms", "2000",
                        "listener.name.kafka.socket.keepalive.time.ms", "3000"));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void onlyAConnectionWithoutRequestOrTransferIsClosed() throws Exception {
        try (var admin = cluster.admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
            admin.listOffsets(Map.of(new TopicPartition("t", 0), OffsetSpec.latest()))
                    .all()
                    .get();
        }
        int port = cluster.kafkaPort(1);
        try (var idle = new RawClient(port);
                var waiting = new RawClient(port);
                var slow = new RawClient(port);
                var pacer = new RawClient(port)) {
            waiting.send(RawClient.frame(longPoll(5_000), 11));
            for (byte next : RawClient.frame(new ApiVersionsRequestData(), 0)) {
                slow.send(new byte[] {next});
                pacer.call(longPoll(300), 11, FetchResponseData.class);
            }

            assertNotNull(slow.receiveOrClosed());
            assertNotNull(waiting.receiveOrClosed());
            assertNull(idle.receiveOrClosed());
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void kernelProbesAfterTheConfiguredTime() throws Exception {
        var socket = new Socket("127.0.0.1", cluster.kafkaPort(1));
        // Timer 02 is keepalive. Its remaining time is in hundredths of a second.
        var row =
                Pattern.compile(":%04X \\w+:%04X 01 \\S+ 02:(\\w+)".formatted(socket.getPort(), socket.getLocalPort()));
        try (socket) {
            await().untilAsserted(() -> {
                Matcher timer = row.matcher(
                        Files.readString(Path.of("/proc/net/tcp")) + Files.readString(Path.of("/proc/net/tcp6")));
                assertTrue(timer.find() && Long.parseLong(timer.group(1), 16) <= 300);
            });
        }
    }

    private static FetchRequestData longPoll(int waitMs) {
        var topic = new FetchRequestData.FetchTopic()
                .setTopic("t")
                .setPartitions(List.of(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1_000)));
        return new FetchRequestData().setMaxWaitMs(waitMs).setMinBytes(1).setTopics(List.of(topic));
    }
}
