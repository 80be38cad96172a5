package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.io.NioFileIo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that start with empty directories or changed addresses. */
@Tag("full")
class BootstrapTest {
    private static final String VOTERS = "controller.quorum.voters";

    @TempDir
    private Path directory;

    @Test
    void majorityOfEmptyControllersWaitsAndNamesTheMissingAddress() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            Node founder = brokers.start(1);
            brokers.start(2);
            assertKeepsWaiting(founder, "controller 3 at 127.0.0.1:" + brokers.peerPort(3));
        }
    }

    @Test
    void wipedSoleControllerRejoinsTheClusterOfASurvivingBroker() throws Exception {
        try (LocalBrokers brokers = started(directory, 2, 1)) {
            String clusterId = brokers.clusterId();
            brokers.kill(1);
            brokers.replaceDisk(1);
            brokers.start(1);
            assertEquals(clusterId, brokers.broker(1).clusterId());
            assertEquals(List.of(), brokers.fatal());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "2"})
    void duplicateNodeIdWaits(String id) throws Exception {
        try (LocalBrokers brokers = started(directory, 2, 1)) {
            assertKeepsWaiting(launch(brokers, 3, "node.id", id), "node.id=" + id + " is in use");
            assertEquals(List.of(), brokers.fatal());
        }
    }

    @Test
    void controllersWithDifferentVotersCreateNoCluster() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 2, 2)) {
            launch(brokers, 2, VOTERS, brokers.options(2).get(VOTERS) + ",3@127.0.0.1:" + brokers.peerPort(3));
            assertKeepsWaiting(launch(brokers, 1, "node.id", "1"), "make them equal");
        }
    }

    @Test
    void mistypedAddressDoesNotLeadIntoAnotherCluster() throws Exception {
        try (LocalBrokers other = started(directory.resolve("other"), 1, 1);
                LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            String voters = Objects.requireNonNull(brokers.options(2).get(VOTERS))
                    .replace(":" + brokers.peerPort(1), ":" + other.peerPort(1));
            assertKeepsWaiting(launch(brokers, 2, VOTERS, voters), "make them equal");
        }
    }

    @Test
    void nodeWithAClusterIdNeverCreatesACluster() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            assertKeepsWaiting(launch(brokers, 1, "cluster.id", "existing"), "only joins cluster existing");
        }
    }

    @Test
    void survivesChangeOfAllAddresses() throws Exception {
        try (LocalBrokers before = started(directory, 4, 3)) {
            BrokerCalls.create(before, 1, "t", 1, 4);
            BrokerCalls.produceWithRetry(before, 1, "t", 0, "before");
            before.runningIds().forEach(before::stop);
            try (LocalBrokers after = started(directory, 4, 3)) {
                BrokerCalls.produceWithRetry(after, 4, "t", 0, "after");
                assertEquals(List.of("before", "after"), BrokerCalls.fetchAll(after, 4, "t", 0));
            }
        }
    }

    private static LocalBrokers started(Path directory, int count, int voters) throws Exception {
        LocalBrokers brokers = new LocalBrokers(directory, count, voters);
        for (int id = 1; id <= count; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        return brokers;
    }

    private static Node launch(LocalBrokers brokers, int id, String key, String value) throws Exception {
        Map<String, String> options = brokers.options(id);
        options.put(key, value);
        return brokers.launch(id, options, new NioFileIo());
    }

    private static void assertKeepsWaiting(Node node, String reason) {
        Awaitility.await()
                .during(Duration.ofSeconds(1))
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertTrue(node.waitingFor().contains(reason), node::waitingFor));
        assertNull(node.broker());
    }
}
