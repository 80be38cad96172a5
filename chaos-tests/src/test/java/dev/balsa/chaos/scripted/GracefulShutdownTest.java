package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.BlockingClient;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ElectionBurst;
import dev.balsa.proto.v1.ElectionCause;
import dev.balsa.proto.v1.ListElectionsRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class GracefulShutdownTest {
    @Test
    void leaderHandsOverAndKeepsItsRecords() {
        ScriptedCluster cluster = ScriptedCluster.started(3);
        cluster.via(1).createTopic("orders", 1, 3);
        cluster.via(1).produce("orders", 0, "before");
        cluster.awaitHealthy();
        int leader = cluster.via(1).leader("orders", 0);
        BlockingClient other = cluster.via(leader % 3 + 1);

        cluster.stop(leader);
        other.produce("orders", 0, "after");

        ElectionBurst latest = ClusterServiceGrpc.newBlockingStub(other.channel())
                .listElections(
                        ListElectionsRequest.newBuilder().setTopic("orders").build())
                .getBursts(0);
        assertEquals(ElectionCause.ELECTION_CAUSE_SHUTDOWN, latest.getCause());

        cluster.start(leader);
        cluster.stop(1, 2, 3);
        cluster.startAll();
        assertEquals(List.of("before", "after"), cluster.via(leader).values("orders", 0));
    }
}
