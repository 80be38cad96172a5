package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DrainBrokerRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.ReplicaAssignment;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Partitions without a majority delay no other partition, although their clients keep asking for a leader. */
class ElectionStarvationTest {
    /** Half of them more than fill the permits of a broker. */
    private static final int WEAK = 300;

    private static final int STRONG = 4;

    private final ScriptedCluster cluster = new ScriptedCluster(5, 3).startAll();

    @BeforeEach
    void createWeakTopic() {
        createTopic("weak", WEAK, partition -> List.of(1 + partition % 2, 4));
    }

    @Test
    void partitionsWithAMajorityElectLeadersAndTheOthersFollowWhenTheirsReturns() {
        createTopic("strong", STRONG, _ -> List.of(5, 1, 2));
        cluster.kill(4);
        askForWeakTopic(8);
        assertEquals(STRONG, leaderships("strong", 5));

        cluster.kill(5);
        askForWeakTopic(1);

        assertEquals(STRONG, leaderships("strong", 1, 2));
        assertEquals(0, leaderships("weak", 1, 2));

        int before = cluster.elections();
        cluster.start(4);
        askForWeakTopic(3);

        assertEquals(WEAK, leaderships("weak", 1, 2, 4));
        assertEquals(WEAK, cluster.elections() - before);
    }

    @Test
    void drainMovesTheLeadershipsThatHaveAMajority() {
        createTopic("strong", STRONG, _ -> List.of(1, 2, 3));
        cluster.kill(4);
        askForWeakTopic(8);
        assertEquals(STRONG, leaderships("strong", 1));

        cluster.eventually(
                () -> MembershipServiceGrpc.newBlockingStub(cluster.via(2).channel())
                        .drainBroker(DrainBrokerRequest.newBuilder()
                                .setBrokerId(1)
                                .setForce(true)
                                .build()));
        askForWeakTopic(4);

        assertEquals(STRONG, leaderships("strong", 2, 3));
    }

    private void createTopic(String name, int partitions, IntFunction<List<Integer>> replicas) {
        List<ReplicaAssignment> assignments = IntStream.range(0, partitions)
                .mapToObj(each -> ReplicaAssignment.newBuilder()
                        .addAllReplicas(replicas.apply(each))
                        .build())
                .toList();
        cluster.eventually(() -> TopicServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .addAllAssignments(assignments)
                        .build()));
        cluster.awaitHealthy();
    }

    private void askForWeakTopic(int seconds) {
        GetMetadataRequest request =
                GetMetadataRequest.newBuilder().addTopics("weak").build();
        for (int i = 0; i < seconds; i++) {
            for (int broker : List.of(1, 2)) {
                var _ = MetadataServiceGrpc.newBlockingStub(cluster.via(broker).channel())
                        .getMetadata(request);
            }
            cluster.advance(Duration.ofSeconds(1));
        }
    }

    /** Does not ask for metadata, which would raise the priority of the partitions. */
    private long leaderships(String topic, int... brokers) {
        return IntStream.of(brokers)
                .mapToObj(broker -> cluster.via(broker).replicas(topic))
                .flatMap(List::stream)
                .filter(replica -> replica.getRole().equals("LEADER"))
                .count();
    }
}
