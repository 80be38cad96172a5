package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.HardState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A broker with a replaced disk is a new replica: it replicates all data again and never votes under its old identity.
 */
class ReplacedDiskTest {
    private static final String IDENTITY = "balsa.properties";
    private static final LogStoreSettings SMALL_STORE =
            new LogStoreSettings(2 << 20, 3, new SegmentSettings(256 << 10, 4 << 10), 8 << 20, 16 << 20, 256 << 10);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3).option("rollback.check.timeout.ms", "0");
    private final RecoverySteps steps = new RecoverySteps(cluster);

    @BeforeEach
    void start() {
        cluster.startAll();
        cluster.via(1).createTopic("t", 1, 3);
    }

    @Test
    void wipedBrokerRegainsReplicasAndControllerVote() {
        List<String> values =
                IntStream.rangeClosed(0, 20).mapToObj(i -> "v" + i).toList();
        values.subList(0, 20).forEach(value -> cluster.via(1).produce("t", 0, value));
        cluster.kill(3);
        steps.replace(3);

        cluster.await(
                "the replica is back",
                () -> cluster.via(3).replicas("t").size() == 1
                        && cluster.via(3).health().getUnderReplicatedCount() == 0);
        assertTrue(cluster.via(3).health().getBrokersList().stream().allMatch(ClusterBroker::getControllerVoter));

        // With broker 2 down, every quorum needs the new replica.
        cluster.kill(2);
        cluster.via(3).produce("t", 0, values.getLast());
        assertEquals(values, cluster.via(3).values("t", 0));
    }

    @Test
    void emptyDiskDoesNotHelpToElectALeaderThatLacksRecords() throws IOException {
        killAllAfterAWriteThatTheSecondMisses();
        Map<RaftGroupId, HardState> votes = votes(2);
        cluster.broker(3).wipe();

        cluster.start(2, 3);
        steps.assertThroughout(Duration.ofSeconds(10), () -> assertFalse(knowsALeader(2) || knowsALeader(3)));

        // The persisted state shows that broker 2 never passed PreVote and the new replica cast no vote.
        cluster.kill(2, 3);
        assertEquals(votes, votes(2));
        votes(3).forEach((group, state) -> assertNull(state.votedFor(), group + " voted: " + state));
        cluster.start(1, 2, 3);
        cluster.via(2).produce("t", 0, "last");
        assertEquals(List.of("first", "second", "last"), cluster.via(2).values("t", 0));
    }

    /** Negative control: with the old identity, the empty disk votes and acknowledged records are lost. */
    @Test
    void forgedIdentityElectsStaleLeader() throws IOException {
        killAllAfterAWriteThatTheSecondMisses();
        ScriptedBroker forged = cluster.broker(3);
        byte[] identity = forged.disk().content(forged.path(IDENTITY));
        forged.wipe();
        RecoverySteps.write(forged, IDENTITY, identity);
        // Broker 2 would otherwise detect the forgery as a rollback.
        cluster.broker(2).disk().delete(cluster.broker(2).path("balsa.history"));

        cluster.start(2, 3);

        cluster.await("broker 2 knows a leader", () -> knowsALeader(2));
    }

    private void killAllAfterAWriteThatTheSecondMisses() {
        cluster.via(1).produce("t", 0, "first");
        cluster.awaitHealthy();
        cluster.kill(2);
        cluster.via(1).produce("t", 0, "second");
        cluster.kill(1, 3);
    }

    /** Returns the persisted term and vote of every replica of a stopped broker. */
    private Map<RaftGroupId, HardState> votes(int id) throws IOException {
        ScriptedBroker broker = cluster.broker(id);
        // Recovery writes, so it runs on a copy of the disk.
        try (JournaledLogStore store =
                JournaledLogStore.openManual(broker.disk().afterKill(), broker.path(""), SMALL_STORE, () -> 0)) {
            return store.groups().stream()
                    .collect(Collectors.toMap(
                            log -> log.descriptor().group(),
                            log -> log.recovered().hardState()));
        }
    }

    /** Returns whether any local replica, including that of the metadata group, knows a leader. */
    private boolean knowsALeader(int id) {
        return cluster.via(id).replicas("").stream().anyMatch(replica -> replica.getLeaderId() >= 0);
    }
}
