package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The HTTP listeners of real brokers. */
@Tag("full")
class MonitoringTest {
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final ScriptedDisk disk = new ScriptedDisk();

    @TempDir
    Path directory;

    private LocalBrokers brokers;

    @AfterEach
    void stop() {
        disk.release();
        client.shutdownNow();
        brokers.close();
    }

    @Test
    void followsAClusterFromBootstrapToALostMajority() throws Exception {
        brokers = new LocalBrokers(directory, 3, 3)
                .option("offsets.topic.num.partitions", "1")
                .option("election.timeout.ms", "2000");
        launch(1, new NioFileIo());
        assertEquals("200 ok\n", get(1, "/healthz"));
        eventually(() -> assertTrue(get(1, "/readyz").matches("(?s)503 .*controller 2.*"), get(1, "/readyz")));
        assertEquals(List.of(0.0), values(1, "balsa_ready "));

        launch(2, new NioFileIo());
        launch(3, disk);
        eventually(() -> assertEquals(3, sum("balsa_ready ")));
        BrokerCalls.create(brokers, 1, "three", 1, 3);
        // One partition on each broker, so that the group coordinator has to ask two others for the lag.
        BrokerCalls.create(brokers, 1, "one", 3, 1);
        for (int partition = 0; partition < 3; partition++) {
            BrokerCalls.produceWithRetry(brokers, 1, "three", 0, "value");
            BrokerCalls.produceWithRetry(brokers, 1, "one", partition, "value");
            commit("g", "one", partition, 0);
        }
        commit("g", "three", 0, 1);
        eventually(() -> {
            assertEquals(2, sum("balsa_group_lag_records{group=\"g\",topic=\"three\"}"));
            assertEquals(3, sum("balsa_group_lag_records{group=\"g\",topic=\"one\"}"));
            assertEquals(0, sum("balsa_partitions_under_replicated ") + sum("balsa_partitions_leaderless "));
            assertEquals(5, sum("balsa_replicas{role=\"leader\"}"));
            assertEquals(1, sum("balsa_controller_active "));
        });
        assertEquals(3, BrokerCalls.fetchAll(brokers, 2, "three", 0).size());
        assertEquals(3, sum("balsa_produce_records_total{topic=\"three\"}"));
        assertEquals(3, sum("balsa_fetch_records_total{topic=\"three\"}"));
        assertEquals(
                sum("balsa_produce_bytes_total{topic=\"three\"}"), sum("balsa_fetch_bytes_total{topic=\"three\"}"));
        assertTrue(sum("balsa_raft_elections_total{result=\"won\"}") >= 6);
        assertTrue(sum("balsa_log_fsync_duration_seconds_count") >= 12);
        assertTrue(BrokerCalls.produce(brokers, 1, "three", 7, "value").hasError());
        assertEquals(1, sum("balsa_produce_errors_total{reason=\"UNKNOWN_PARTITION\"}"));

        // Broker 3 stays connected but stores nothing. If it leads, a write makes it step down.
        disk.hang();
        BrokerCalls.produceWithRetry(brokers, 1, "three", 0, "value");
        eventually(() -> assertTrue(sum("balsa_partitions_under_replicated ") >= 1));
        disk.release();
        eventually(() -> assertEquals(0, sum("balsa_partitions_under_replicated ")));

        brokers.kill(3);
        eventually(() -> {
            assertEquals(2, sum("balsa_partitions_under_replicated "));
            assertEquals(List.of(1.0), values(1, "balsa_partitions_leaderless "));
            assertEquals(1, sum("balsa_controller_voters_out_of_sync "));
        });

        brokers.kill(2);
        eventually(() -> assertTrue(sum("balsa_partitions_leaderless ") >= 3));
        eventually(() -> assertEquals(List.of(2.0), values(1, "balsa_brokers{state=\"down\"}")));
        assertEquals("200 ok\n", get(1, "/readyz"), "an outage of other nodes must not spread");
    }

    @Test
    void reportsAStalledEventLoopAndAnIdleStalledDisk() throws Exception {
        brokers = new LocalBrokers(directory, 1, 1);
        launch(1, disk);
        eventually(() -> assertEquals("200 ok\n", get(1, "/readyz")));

        CompletableFuture<Void> release = new CompletableFuture<>();
        try {
            ((NettyNetwork) brokers.node(1).network()).loops().group().forEach(loop -> loop.execute(release::join));
            disk.hang();
            eventually(() -> {
                String readiness = get(1, "/readyz");
                assertTrue(readiness.matches("(?s)503 .*event loop has not responded.*the disk of .*"), readiness);
            });
            assertTrue(sum("balsa_stall_seconds{component=\"disk\"}") >= 5);
            assertTrue(sum("balsa_stall_seconds{component=\"event_loop\"}") >= 5);
            assertEquals("200 ok\n", get(1, "/healthz"));
        } finally {
            release.complete(null);
            disk.release();
        }
        eventually(() -> assertEquals("200 ok\n", get(1, "/readyz")));
    }

    @Test
    void countsTransactionsByOutcome() throws Exception {
        brokers = new LocalBrokers(directory, 1, 1);
        launch(1, disk);
        eventually(() -> assertEquals("200 ok\n", get(1, "/readyz")));
        BrokerCalls.create(brokers, 1, "t", 1, 1);
        TransactionCalls calls = new TransactionCalls(brokers, 1);

        TransactionalProducer first = calls.init("tx", 600_000);
        calls.produce(first, "committed", BrokerCalls.target("t", 0));
        TransactionalProducer second = calls.end(first, true);
        calls.end(first, true);
        calls.produce(second, "fenced", BrokerCalls.target("t", 0));
        eventually(() -> assertEquals(1, sum("balsa_transactions_open ")));
        calls.init("tx", 600_000);

        eventually(() -> assertEquals(0, sum("balsa_transactions_open ") + sum("balsa_transactions_completing ")));
        assertEquals(1, sum("balsa_transactions_ended_total{outcome=\"committed\"}"));
        assertEquals(1, sum("balsa_transactions_ended_total{outcome=\"aborted\"}"));
    }

    @Test
    void reportsTheLagOfGroupsThatHaveLeftTheHeap() throws Exception {
        brokers = new LocalBrokers(directory, 1, 1)
                .option("offsets.topic.num.partitions", "1")
                .option("state.cache.bytes", "1");
        launch(1, new NioFileIo());
        eventually(() -> assertEquals(1, sum("balsa_ready ")));
        BrokerCalls.create(brokers, 1, "t", 1, 1);
        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "first");
        commit("stopped", "t", 0, 0);

        // A restart leaves no group in the cache.
        brokers.stop(1);
        launch(1, new NioFileIo());
        eventually(() -> assertEquals(1, sum("balsa_ready ")));
        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "second");
        eventually(() -> assertEquals(2, sum("balsa_group_lag_records{group=\"stopped\",topic=\"t\"}")));
    }

    private void launch(int id, FileIo files) throws Exception {
        Map<String, String> options = brokers.options(id);
        options.put("http.listener", "127.0.0.1:" + httpPort(id));
        brokers.launch(id, options, files);
    }

    private int httpPort(int id) {
        return brokers.frontEndPort(id);
    }

    private void commit(String group, String topic, int partition, long offset) {
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(BrokerCalls.target(topic, partition))
                        .setOffset(offset))
                .build();
        Awaitility.await()
                .atMost(Duration.ofSeconds(40))
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(BrokerCalls::isUnavailable)
                .untilAsserted(() -> assertFalse(OffsetServiceGrpc.newBlockingStub(brokers.channel(1))
                        .withDeadlineAfter(10, TimeUnit.SECONDS)
                        .commitOffsets(request)
                        .getOffsets(0)
                        .hasError()));
    }

    /** Sums the series that start with the prefix over all running brokers. */
    private double sum(String prefix) throws Exception {
        double sum = 0;
        for (int id : brokers.runningIds()) {
            sum += values(id, prefix).stream().mapToDouble(Double::doubleValue).sum();
        }
        return sum;
    }

    private List<Double> values(int id, String prefix) throws Exception {
        String scrape = get(id, "/metrics");
        assertTrue(scrape.startsWith("200 "), scrape);
        return scrape.lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' ') + 1)))
                .toList();
    }

    private String get(int id, String path) throws Exception {
        HttpResponse<String> response = client.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort(id) + path))
                        .timeout(Duration.ofSeconds(20))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().atMost(Duration.ofSeconds(40)).untilAsserted(assertion);
    }
}
