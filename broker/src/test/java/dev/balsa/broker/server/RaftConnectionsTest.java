package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.peer.transport.TransportCounters;
import dev.balsa.broker.security.CertificateAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three whole brokers replicate with any numbers of event loops, with and without TLS, and over a detour. */
@Tag("full")
@SuppressWarnings("NullAway.Init") // Set by JUnit.
class RaftConnectionsTest {
    private static final String TOPIC = "logs";
    private static final int PARTITIONS = 12;

    @TempDir
    private Path directory;

    private final List<String> written = new ArrayList<>();

    @ParameterizedTest(name = "{0}, {1} and {2} loops, TLS: {3}")
    @CsvSource({"4, 4, 4, false", "4, 4, 4, true", "1, 3, 1, false", "3, 1, 3, true"})
    void replicatesBeforeAndAfterARestartWithAnotherNumberOfLoops(int first, int second, int third, boolean hasTls)
            throws Exception {
        try (var brokers = new LocalBrokers(directory, 3, 3)) {
            start(brokers, hasTls, first, second, third);
            writeAndRead(brokers);
            assertEquals(first == second, total(brokers, TransportCounters.Snapshot::handoffs) == 0);
            assertTrue(total(brokers, TransportCounters.Snapshot::sharedBytes) > 0);

            brokers.kill(2);
            write(brokers, 1);
            launch(brokers, 2, 2, hasTls);
            eventually(() -> assertTrue(brokers.node(2).isReady()));
            // No write commits without the restarted broker.
            brokers.kill(3);
            writeAndRead(brokers);
            assertEquals(0, total(brokers, TransportCounters.Snapshot::badFrames));
            assertEquals(List.of(), brokers.fatal());
        }
    }

    @ParameterizedTest(name = "TLS: {0}")
    @ValueSource(booleans = {false, true})
    void replicatesOverADetourAndReturnsFromIt(boolean hasTls) throws Exception {
        try (var links = new ProxiedLinks();
                var brokers = new LocalBrokers(directory, 3, 3).connectThrough(links)) {
            start(brokers, hasTls, 2, 1, 3);
            links.cut(brokers.peerPort(1), brokers.peerPort(3));
            awaitRoutes(brokers, true);
            writeAndRead(brokers);
            eventually(() -> assertEquals(0, BrokerCalls.cluster(brokers, 2).getUnderReplicatedCount()));
            assertTrue(brokers.broker(2).peers().counters().snapshot().relayedBytes() > 0);

            links.heal();
            awaitRoutes(brokers, false);
            brokers.kill(2);
            write(brokers, 1);
            assertEquals(List.of(), brokers.fatal());
        }
    }

    private static void awaitRoutes(LocalBrokers brokers, boolean isDetour) {
        for (int id : List.of(1, 3)) {
            int other = 4 - id;
            eventually(() -> {
                assertEquals(isDetour, brokers.node(id).routes().hasDetour("127.0.0.1:" + brokers.peerPort(other)));
                assertTrue(brokers.broker(id).peers().isConnected(other));
            });
        }
    }

    private void start(LocalBrokers brokers, boolean hasTls, int... loops) throws Exception {
        for (int id = 1; id <= loops.length; id++) {
            launch(brokers, id, loops[id - 1], hasTls);
        }
        eventually(() ->
                brokers.runningIds().forEach(id -> assertTrue(brokers.node(id).isReady())));
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, TOPIC, PARTITIONS, 3);
    }

    private void launch(LocalBrokers brokers, int id, int loops, boolean hasTls) throws Exception {
        Map<String, String> options = new HashMap<>(Map.of("raft.loops", Integer.toString(loops)));
        if (hasTls) {
            CertificateAuthority ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
            var own =
                    ca.issue("broker-" + id, List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(30)));
            options.put("peer.ssl.ca.location", ca.certificateFile().toString());
            options.put("peer.ssl.certificate.location", own.certificate().toString());
            options.put("peer.ssl.key.location", own.key().toString());
        }
        brokers.launch(id, options);
    }

    private void write(LocalBrokers brokers, int via) {
        for (int bytes : List.of(10, 300_000)) {
            written.add(written.size() + "x".repeat(bytes));
            for (int partition = 0; partition < PARTITIONS; partition++) {
                BrokerCalls.produceWithRetry(brokers, via, TOPIC, partition, written.getLast());
            }
        }
    }

    private void writeAndRead(LocalBrokers brokers) {
        write(brokers, 1);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            // A retry may have written a value twice.
            List<String> values = BrokerCalls.fetchAll(brokers, 2, TOPIC, partition);
            assertTrue(written.equals(values.stream().distinct().toList()), "partition " + partition);
        }
    }

    private static long total(LocalBrokers brokers, ToLongFunction<TransportCounters.Snapshot> counter) {
        return brokers.runningIds().stream()
                .map(id -> brokers.broker(id).peers().counters().snapshot())
                .mapToLong(counter)
                .sum();
    }
}
