package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.HardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker with a replaced disk is a new replica: it replicates all data again and never votes under its old identity.
 */
@Tag("full")
class ReplacedDiskTest {
    private static final String TOPIC = "kept";

    @TempDir
    private Path directory;

    private static List<ReplicaStatus> replicasOn(LocalBrokers brokers, int broker) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(broker))
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .listReplicas(ListReplicasRequest.newBuilder().setTopic(TOPIC).build())
                .getReplicasList();
    }

    @Test
    void wipedBrokerRegainsReplicasAndControllerVote() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            for (int id = 1; id <= 3; id++) {
                brokers.start(id);
            }
            BrokerCalls.awaitReady(brokers);
            BrokerCalls.create(brokers, 1, TOPIC, 1, 3);
            for (int i = 0; i < 20; i++) {
                BrokerCalls.produceWithRetry(brokers, 1, TOPIC, 0, "v" + i);
            }
            brokers.kill(3);
            brokers.replaceDisk(3);
            brokers.start(3);
            Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> {
                List<ReplicaStatus> replicas = replicasOn(brokers, 3);
                return replicas.size() == 1 && BrokerCalls.cluster(brokers, 3).getUnderReplicatedCount() == 0;
            });
            assertTrue(BrokerCalls.cluster(brokers, 3).getBrokersList().stream()
                    .allMatch(broker -> broker.getControllerVoter()));
            // With broker 2 down, every quorum needs the new replica.
            brokers.kill(2);
            BrokerCalls.produceWithRetry(brokers, 3, TOPIC, 0, "last");
            List<String> read = BrokerCalls.fetchAll(brokers, 3, TOPIC, 0);
            for (int i = 0; i < 20; i++) {
                assertEquals("v" + i, read.get(i));
            }
            assertEquals("last", read.getLast());
            assertEquals(List.of(), brokers.fatal());
        }
    }

    /**
     * Brokers 1 and 3 acknowledge records while 2 is down; then 3 loses its disk and 1 goes down. Brokers 2 and 3 must
     * not elect a leader, since neither has the records.
     */
    @Test
    void emptyDiskDoesNotHelpToElectALeaderThatLacksRecords() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            Map<RaftGroupId, HardState> votes = leaveTwoThatLackTheRecords(brokers, false);
            Awaitility.await()
                    .during(Duration.ofSeconds(4))
                    .atMost(Duration.ofSeconds(20))
                    .until(() -> !hasLeader(brokers, 2) && !hasLeader(brokers, 3));
            brokers.kill(2);
            brokers.kill(3);
            // The persisted state shows that broker 2 never passed PreVote and the new replica cast no vote.
            assertEquals(votes, votes(brokers, 2));
            votes(brokers, 3).forEach((group, state) -> assertNull(state.votedFor(), group + " voted: " + state));
            for (int id = 1; id <= 3; id++) {
                brokers.start(id);
            }
            BrokerCalls.produceWithRetry(brokers, 2, TOPIC, 0, "last");
            assertEquals(List.of("first", "second", "last"), BrokerCalls.fetchAll(brokers, 2, TOPIC, 0));
            assertEquals(List.of(), brokers.fatal());
        }
    }

    /** Negative control: with the old identity, the empty disk votes and acknowledged records are lost. */
    @Test
    void forgedIdentityElectsStaleLeader() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            leaveTwoThatLackTheRecords(brokers, true);
            Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> hasLeader(brokers, 2));
        }
    }

    /** @return terms and votes of broker 2 before it is alone with the empty disk */
    private static Map<RaftGroupId, HardState> leaveTwoThatLackTheRecords(LocalBrokers brokers, boolean forgeIdentity)
            throws Exception {
        for (int id = 1; id <= 3; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, TOPIC, 1, 3);
        BrokerCalls.produceWithRetry(brokers, 1, TOPIC, 0, "first");
        brokers.kill(2);
        BrokerCalls.produceWithRetry(brokers, 1, TOPIC, 0, "second");
        brokers.kill(1);
        brokers.kill(3);
        Path identityFile = brokers.directory(3).resolve("balsa.properties");
        byte[] identity = Files.readAllBytes(identityFile);
        brokers.replaceDisk(3);
        if (forgeIdentity) {
            Files.createDirectories(brokers.directory(3));
            Files.write(identityFile, identity);
            // Broker 2 would otherwise detect the forgery as a rollback.
            Files.delete(brokers.directory(2).resolve("balsa.history"));
        }
        Map<RaftGroupId, HardState> votes = votes(brokers, 2);
        brokers.start(2);
        brokers.start(3);
        return votes;
    }

    /** Term and vote of every replica of a broker that is down, as recovery finds them in its journal. */
    private static Map<RaftGroupId, HardState> votes(LocalBrokers brokers, int broker) throws IOException {
        try (JournaledLogStore store =
                JournaledLogStore.open(new NioFileIo(), brokers.directory(broker), LogStoreSettings.DEFAULT)) {
            return store.groups().stream()
                    .collect(Collectors.toMap(
                            log -> log.descriptor().group(),
                            log -> log.recovered().hardState()));
        }
    }

    /** Whether any local replica, including that of the metadata group, knows a leader. */
    private static boolean hasLeader(LocalBrokers brokers, int broker) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(broker))
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .listReplicas(ListReplicasRequest.getDefaultInstance())
                .getReplicasList()
                .stream()
                .anyMatch(replica -> replica.getLeaderId() >= 0);
    }
}
