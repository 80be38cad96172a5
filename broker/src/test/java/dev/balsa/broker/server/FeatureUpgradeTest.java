package dev.balsa.broker.server;

import static dev.balsa.broker.server.TransactionCalls.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Raises a cluster from feature level 4 to the latest, one level at a time, while a producer writes. */
@Tag("long")
class FeatureUpgradeTest {
    private static final int BROKERS = 3;
    private static final int IDLE_PARTITIONS = 8;
    private static final int ELECTION_TIMEOUT_MS = 500;
    private static final Map<String, String> COMPACT = Map.of("cleanup.policy", "compact");

    @Test
    void eachFeatureStartsAtItsLevelAndNoRecordIsLost(@TempDir Path directory) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, BROKERS, 1)
                        .option("election.timeout.ms", Integer.toString(ELECTION_TIMEOUT_MS));
                BalsaAdmin admin = new BalsaAdmin(clientOptions(brokers))) {
            // A new cluster would start at the latest level.
            OldDataDirectoryTest.extractFixture(FeatureLevel.MEMBERSHIP, brokers.directory(1));
            for (int id = 1; id <= BROKERS; id++) {
                brokers.start(id);
            }
            BrokerCalls.awaitReady(brokers);
            admin.membership().undrain(1);
            admin.createTopic(new NewTopic("idle", IDLE_PARTITIONS, BROKERS));
            admin.createTopic(new NewTopic("busy", 1, BROKERS));

            AtomicBoolean isDone = new AtomicBoolean();
            FutureTask<List<String>> load = new FutureTask<>(() -> produceUntil(isDone, brokers));
            Thread.ofPlatform().daemon().start(load);
            try {
                raiseLevels(brokers, admin);
            } finally {
                isDone.set(true);
            }

            List<String> acknowledged = load.get(60, TimeUnit.SECONDS);
            TransactionCalls client = new TransactionCalls(brokers, 1);
            assertEquals(acknowledged, client.readCommitted(BrokerCalls.target("busy", 0)));
            BrokerCalls.produceWithRetry(brokers, 1, "idle", 0, "awake");
            assertEquals(List.of(), brokers.fatal());
        }
    }

    private static void raiseLevels(LocalBrokers brokers, BalsaAdmin admin) throws Exception {
        assertNeeds(FeatureLevel.SECURITY, () -> admin.security().setUser("alice", "correct horse"));
        raise(brokers, admin, FeatureLevel.SECURITY);
        admin.security().setUser("alice", "correct horse");

        awaitHealthy(admin);
        Awaitility.await("no replica quiesces below its feature level")
                .during(Duration.ofMillis(5 * ELECTION_TIMEOUT_MS))
                .atMost(Duration.ofSeconds(60))
                .failFast(() -> assertEquals(0, quiescentReplicas(brokers)))
                .until(() -> true);

        // A broker that is down learns the level only after its peers have quiesced without it.
        brokers.stop(3);
        raise(brokers, admin, FeatureLevel.QUIESCENCE);
        awaitQuiescence(brokers);
        brokers.start(3);
        awaitQuiescence(brokers);

        FailureException rejected = assertThrows(FailureException.class, () -> joinClassicGroup(brokers, 1));
        assertTrue(rejected.getMessage().contains("need feature level " + FeatureLevel.KAFKA), rejected::toString);
        raise(brokers, admin, FeatureLevel.KAFKA);
        // Only the group's coordinator accepts the request, and that can be any broker.
        AtomicInteger attempts = new AtomicInteger();
        Awaitility.await("the member is offered an id")
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof FailureException)
                .until(() -> joinClassicGroup(brokers, attempts.getAndIncrement() % BROKERS + 1)
                        .get()
                        .isEmpty());

        assertNeeds(FeatureLevel.COMPACTION, () -> admin.createTopic(new NewTopic("table", 1, BROKERS, COMPACT)));
        assertNeeds(FeatureLevel.COMPACTION, () -> admin.alterTopic("idle", COMPACT, List.of()));
        raise(brokers, admin, FeatureLevel.COMPACTION);
        admin.createTopic(new NewTopic("table", 1, BROKERS, COMPACT));
        awaitHealthy(admin);
    }

    private static void raise(LocalBrokers brokers, BalsaAdmin admin, int level) {
        admin.maintenance().upgradeFeatures(level);
        eventually(() -> brokers.runningIds().stream()
                .allMatch(id -> brokers.broker(id).image().featureLevel() == level));
    }

    private static void assertNeeds(int level, Executable request) {
        BalsaException rejected = assertThrows(BalsaException.class, request);
        assertEquals("UNSUPPORTED_VERSION", rejected.reason());
        assertTrue(rejected.getMessage().contains("needs feature level " + level), rejected::toString);
    }

    private static void awaitHealthy(BalsaAdmin admin) {
        eventually(() -> admin.describeCluster().isHealthy());
    }

    /** Broker 1 also has the replicas of the old data directory. */
    private static void awaitQuiescence(LocalBrokers brokers) {
        eventually(() -> brokers.runningIds().stream()
                .allMatch(id -> brokers.broker(id).quiescentReplicas() >= IDLE_PARTITIONS));
    }

    private static int quiescentReplicas(LocalBrokers brokers) {
        return brokers.runningIds().stream()
                .mapToInt(id -> brokers.broker(id).quiescentReplicas())
                .sum();
    }

    private static CompletableFuture<Optional<Group>> joinClassicGroup(LocalBrokers brokers, int via)
            throws FailureException {
        var profile = new MemberProfile(
                "member", "", "client", "host", Subscription.ofTopics(List.of("idle")), "", 30_000, 0, 30_000);
        var protocols = List.of(new ClassicMember.Protocol("range", Bytes.EMPTY));
        var join = new ClassicJoin("classic", ClassicJoin.IdOrigin.OFFERED, profile, "consumer", protocols);
        return brokers.broker(via).api().classicGroups().join(new TestContext(), join, 100);
    }

    /** Returns the acknowledged values, and fails if a write does. */
    private static List<String> produceUntil(AtomicBoolean isDone, LocalBrokers brokers) throws Exception {
        List<String> acknowledged = new ArrayList<>();
        try (var producer =
                new BalsaProducer<>(clientOptions(brokers), new StringSerializer(), new StringSerializer())) {
            do {
                String value = Integer.toString(acknowledged.size());
                producer.send(new ProducerRecord<>("busy", "key", value)).get();
                acknowledged.add(value);
            } while (!isDone.get());
        }
        return acknowledged;
    }

    private static Map<String, String> clientOptions(LocalBrokers brokers) {
        return Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1));
    }
}
