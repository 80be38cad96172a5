package dev.balsa.broker.cluster.replica;

import static dev.balsa.broker.cluster.replica.LifecycleFixture.DISK_FULL;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.GROUP;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SECOND;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SELF;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.THIRD;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The order in which the lifecycle creates and deletes replicas, when steps are slow or fail. */
class ReplicaTasksTest {
    private static final List<String> DELETION = List.of("stop g1", "forget g1");

    private final LifecycleFixture broker = new LifecycleFixture();

    @AfterEach
    void brokerKeepsRunning() {
        assertEquals(List.of(), broker.fatal);
    }

    private void assertFatal(String reason) {
        assertEquals(List.of(reason), broker.fatal);
        broker.fatal.clear();
    }

    private int firstElectionTicks() {
        return broker.settings.get(GROUP).firstElectionTicks();
    }

    @Test
    void preferredLeaderCampaignsEarly() {
        broker.create(SELF, SECOND);
        assertEquals(3, firstElectionTicks());
        assertEquals(Configuration.INITIAL_LOG_ID, broker.log().descriptor().logId());
        assertEquals(
                Configuration.ofVoters(List.of(SELF, SECOND)),
                broker.log().descriptor().initialConfiguration());
    }

    @Test
    void otherReplicasCampaignLateOnlyWhenTheyAreNew() {
        broker.create(SECOND, SELF);
        assertEquals(2 * RaftSettings.DEFAULT.electionTicksMax(), firstElectionTicks());
        broker.restart();
        assertEquals(0, firstElectionTicks());
    }

    @Test
    void initializerStartsTheReplicasThatItTakes() throws IOException {
        broker.starters = new ArrayList<>();
        broker.assign(SELF);
        assertEquals(List.of(), broker.advance(0));
        assertEquals(2, broker.polls);
        broker.starters.getFirst().start(broker.log(), new PartitionImage(0, GROUP, List.of(SELF)));
        assertEquals(List.of("start g1"), broker.work());
    }

    @Test
    void replicaThatIsMovedAwayStaysUntilItIsNoMember() {
        broker.create(SELF, SECOND, THIRD);
        broker.moveAway();
        assertEquals(List.of(), broker.advance(0));
        broker.restart();
        assertEquals(List.of("start g1"), broker.work());

        broker.isMember = false;
        broker.isCaughtUp = false;
        assertEquals(List.of(), broker.advance(0));
        broker.isCaughtUp = true;
        assertEquals(DELETION, broker.advance(0));
        assertEquals(Map.of(), broker.tasks);
    }

    @Test
    void replicaThatReturnsWaitsForItsDeletionAndGetsANewLogWithoutAVote() {
        broker.create(SELF, SECOND, THIRD);
        broker.isMember = false;
        broker.stops = new ArrayList<>();
        broker.moveAway();
        assertEquals(List.of("stop g1"), broker.work());
        broker.moveHere();
        assertEquals(List.of(), broker.work());

        broker.stops.getFirst().run();
        assertEquals(List.of("forget g1", "flush", "start g1"), broker.work());
        assertEquals(43, broker.log().descriptor().logId());
        assertEquals(Configuration.EMPTY, broker.log().descriptor().initialConfiguration());
    }

    @Test
    void topicOfTheSameNameWaitsForTheDirectory() {
        broker.create(SELF);
        broker.stops = new ArrayList<>();
        broker.deleteTopic();
        UUID again = new UUID(6, 6);
        broker.commit(
                MetadataRecords.topicCreated("t", again, 1, new TreeMap<>()),
                MetadataRecords.partitionCreated(again, new PartitionImage(0, new RaftGroupId(2), List.of(SELF))));
        assertEquals(1, broker.work.size(), "the tasks share a batch");
        assertEquals(List.of("stop g1"), broker.work());
        broker.stops.getFirst().run();
        assertEquals(List.of("forget g1", "start g2"), broker.work());
    }

    @Test
    void replicasAreDeletedOneAtATimeTheLatestFirst() {
        broker.create(SELF);
        broker.commit(
                MetadataRecords.partitionCreated(TOPIC, new PartitionImage(1, new RaftGroupId(2), List.of(SELF))));
        broker.work();
        broker.deleteTopic();
        broker.work.remove().run();
        assertEquals(1, broker.work.size());
        assertEquals(List.of("stop g1", "stop g2", "forget g2", "forget g1"), broker.work());
    }

    @Test
    void deletionResumesAfterACrashWithoutStartingTheReplica() {
        broker.create(SELF);
        broker.deleteTopic();
        broker.restart();
        assertEquals(DELETION, broker.work());
        assertEquals(List.of("delete g1"), broker.producerCalls, "the kind of the topic may be unknown by now");
    }

    @Test
    void creationResumesAfterACrashWithoutReportingALoss() {
        broker.isCaughtUp = false;
        broker.create(SELF);
        broker.restart();
        assertEquals(List.of(), broker.work());
        broker.isCaughtUp = true;
        assertEquals(List.of("start g1"), broker.advance(0));
        assertEquals(List.of(), broker.halts().reports());

        broker.tasks.put(GROUP, ReplicaTask.CREATE);
        broker.restart();
        assertEquals(List.of("start g1"), broker.work(), "an existing log starts once");
        assertEquals(Map.of(), broker.tasks);
    }

    @Test
    void fullDiskDelaysCreationAndDeletion() {
        broker.failures.put("start", DISK_FULL);
        broker.create(SELF);
        broker.failures.clear();
        assertEquals(List.of("start g1"), broker.advance(0));

        broker.failures.put("forget", DISK_FULL);
        broker.deleteTopic();
        broker.work();
        assertEquals(Map.of(GROUP, ReplicaTask.DELETE), broker.tasks);
        broker.failures.clear();
        assertEquals(List.of("forget g1"), broker.advance(0));
        assertEquals(Map.of(), broker.tasks);
    }

    @Test
    void otherFailureOfACreationStopsTheBroker() {
        broker.failures.put("start", "broken");
        broker.create(SELF);
        assertFatal("failed to create replicas: broken");
    }

    @Test
    void otherFailureOfADeletionStopsTheBroker() {
        broker.create(SELF);
        broker.failures.put("forget", "broken");
        broker.deleteTopic();
        broker.work();
        assertFatal("the replica of g1 cannot be removed: broken");
    }

    @Test
    void closedLifecycleLeavesItsTasksToTheNextStart() {
        broker.create(SELF);
        broker.deleteTopic();
        broker.work.remove().run();
        broker.lifecycle.close();
        assertEquals(List.of("stop g1", "close"), broker.work());
        assertNotNull(broker.log());
    }
}
